/* SPDX-License-Identifier: BSD-3-Clause
 *
 * The slots that the functions of filter/host_metrics.h read. */
#ifndef SUBFILTER_METRICS_H
#define SUBFILTER_METRICS_H

#include "filter/model/field.h"

enum sf_metric_part { SF_METRIC_VALUE, SF_METRIC_QUALITY, SF_N_METRIC_PARTS };

/* A field that the options read below .metrics or .quality. */
struct sf_metric_field {
    uint32_t slot;
    enum sf_metric_part part;
    uint32_t parts[SF_N_METRIC_PARTS]; /* the slots of its metric, with a reference to each */
};

struct sf_metrics {
    size_t n, room;
    struct sf_metric_field fields[]; /* sorted by slot */
};

/* Set delivery->metrics if the options read a field below .metrics or .quality. Compile the comparisons first. False:
 * out of memory. Call sf_metrics_free in both cases. */
SF_MUST_CHECK bool sf_metrics_compile(struct sf_delivery *delivery, struct sf_fields *fields);

/* NULL: the slot belongs to no metric. */
const struct sf_metric_field *sf_metrics_find(const struct sf_metrics *metrics, uint32_t slot);

/* The memory that delivery->metrics takes. */
size_t sf_metrics_bytes(const struct sf_delivery *delivery);

/* Returns true if a field has lost its slot. */
bool sf_metrics_free(struct sf_delivery *delivery, struct sf_fields *fields);

#endif
