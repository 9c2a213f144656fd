/* SPDX-License-Identifier: BSD-3-Clause
 *
 * Multiplies the digits by a small power of ten, which is exact, and then by the first 64 bits of a large one. The
 * result has 11 bits more than a double, which nearly always decide how to round. */
#include "filter/base/decimal.h"

#include <string.h>

const double sf_powers_of_ten[SF_DECIMAL_DIGITS] = {1e0,  1e1,  1e2,  1e3,  1e4,  1e5,  1e6,
                                                    1e7,  1e8,  1e9,  1e10, 1e11, 1e12, 1e13,
                                                    1e14, 1e15, 1e16, 1e17, 1e18};

#if defined(__SIZEOF_INT128__)

enum { LEAST_EXPONENT = -320, EXPONENT_STEP = 16 };

/* The first 64 bits of 1e-320, 1e-304 ... 1e304, rounded down. */
static const uint64_t large_powers[] = {
    0xFD00B897478238D0, 0x8C71DCD9BA0B4925, 0x9BECCE62836AC577, 0xAD1C8EAB5EE43B66,
    0xC0314325637A1939, 0xD5605FCDCF32E1D6, 0xECE53CEC4A314EBD, 0x8380DEA93DA4BC60,
    0x91FF83775423CC06, 0xA21727DB38CB002F, 0xB3F4E093DB73A093, 0xC7CABA6E7C5382C8,
    0xDDD0467C64BCE4A0, 0xF64335BCF065D37D, 0x88B402F7FD75539B, 0x97C560BA6B0919A5,
    0xA87FEA27A539E9A5, 0xBB127C53B17EC159, 0xCFB11EAD453994BA, 0xE69594BEC44DE15B,
    0x8000000000000000, 0x8E1BC9BF04000000, 0x9DC5ADA82B70B59D, 0xAF298D050E4395D6,
    0xC2781F49FFCFA6D5, 0xD7E77A8F87DAF7FB, 0xEFB3AB16C59B14A2, 0x850FADC09923329E,
    0x93BA47C980E98CDF, 0xA402B9C5A8D3A6E7, 0xB616A12B7FE617AA, 0xCA28A291859BBF93,
    0xE070F78D3927556A, 0xF92E0C3537826145, 0x8A5296FFE33CC92F, 0x9991A6F3D6BF1765,
    0xAA7EEBFB9DF9DE8D, 0xBD49D14AA79DBC82, 0xD226FC195C6A2F8C, 0xE950DF20247C83FD,
};

/* bits * 2^exponent. The highest bit is set. */
struct binary {
    uint64_t bits;
    int exponent;
};

static struct binary large_power(unsigned index) {
    const int decimal = LEAST_EXPONENT + (int)index * EXPONENT_STEP;
    return (struct binary){large_powers[index],
                           (decimal * 217706 >> 16) - 63}; /* log2(10) * 2^16 */
}

/* The first 64 bits of the product. Neither factor is 0. */
static struct binary multiply(uint64_t a, uint64_t b) {
    const __uint128_t product = (__uint128_t)a * b;
    const uint64_t high = (uint64_t)(product >> 64);
    const int zeros = high != 0 ? __builtin_clzll(high) : 64 + __builtin_clzll((uint64_t)product);
    return (struct binary){(uint64_t)(product << zeros >> 64), 64 - zeros};
}

/* The true value is less than MAX_ERROR above number.bits. Each of its two factors was rounded down, which loses less
 * than 2, and rounding down their product loses less than 1. */
static bool round_to_double(struct binary number, double *real_out) {
    enum { SPARE_BITS = 11, HALF = 1 << (SPARE_BITS - 1), MAX_ERROR = 5 };
    const uint64_t spare = number.bits % (2 * HALF);
    const int biased = number.exponent + 63 + 1023;
    if ((spare <= HALF && spare + MAX_ERROR > HALF) || biased < 1 || biased > 2046) {
        return false;
    }
    /* The highest bit of the mantissa adds 1 to the exponent. */
    const uint64_t mantissa = (number.bits >> SPARE_BITS) + (spare > HALF);
    const uint64_t bits = ((uint64_t)(biased - 1) << 52) + mantissa;
    memcpy(real_out, &bits, sizeof bits);
    return true;
}

bool sf_decimal_to_double(uint64_t digits, int64_t exponent, double *real_out) {
    if (digits == 0 || exponent < LEAST_EXPONENT || exponent >= -LEAST_EXPONENT) {
        return false;
    }
    const unsigned index = (unsigned)(exponent - LEAST_EXPONENT);
    const int64_t small_power = (int64_t)sf_powers_of_ten[index % EXPONENT_STEP];
    const struct binary small = multiply(digits, (uint64_t)small_power);
    const struct binary large = large_power(index / EXPONENT_STEP);
    struct binary product = multiply(small.bits, large.bits);
    product.exponent += small.exponent + large.exponent;
    return round_to_double(product, real_out);
}

#else

bool sf_decimal_to_double(uint64_t digits, int64_t exponent, double *real_out) {
    (void)digits;
    (void)exponent;
    (void)real_out;
    return false;
}

#endif
