/* SPDX-License-Identifier: BSD-3-Clause
 *
 * The slots that the functions of filter/host_metrics.h read. */
#ifndef SUBFILTER_METRICS_H
#define SUBFILTER_METRICS_H

#include "filter/model/field.h"

/* Set delivery->metrics if the options read a field below .metrics or .quality. Compile the comparisons first. False:
 * out of memory. Call sf_metrics_free in both cases. */
SF_MUST_CHECK bool sf_metrics_compile(struct sf_delivery *delivery, struct sf_fields *fields);

/* The memory that delivery->metrics takes. */
size_t sf_metrics_bytes(const struct sf_delivery *delivery);

/* Returns true if a field has lost its slot. */
bool sf_metrics_free(struct sf_delivery *delivery, struct sf_fields *fields);

#endif
