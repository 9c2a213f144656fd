# SPDX-License-Identifier: BSD-3-Clause
#
# Draws performance.svg from what the benchmark measures:
#
#     bench/figures

set encoding utf8
set terminal svg size 860,460 font "sans-serif,13" background rgb "white"
set output out
set datafile separator tab
set style fill solid noborder
set border 2
set lmargin 15
set ytics scale 0 nomirror
unset xtics
unset key

array tasks = ["select_100", "select_1000", "throttle_1000", "throttle_shared_1000"]
array titles = ["1 % of 100 subscribers want a message", "1 % of 1,000 want it", \
    "1,000 throttle one of 100 topics each", "1,000 throttle the same ten topics"]

set multiplot layout 2,2 title "CPU time for each published message, in µs (shorter is better)"
do for [i = 1:|tasks|] {
    rows = sprintf("< grep -w %s %s | grep -v 'clients filter'", tasks[i], data) # that bar would dwarf all others
    stats [*:*][*:*] rows using 3 nooutput
    set title titles[i]
    plot [0:1.2 * STATS_max][STATS_records - 0.5:-0.5] \
        rows using ($3 / 2):0:($3 / 2):(0.08 * STATS_records):(strcol(2)[1:6] eq "plugin" ? 0x0072b2 : 0xaaaaaa):ytic(trim(strcol(2))) with boxxyerror lc rgb variable, \
        rows using 3:0:(sprintf("%.0f", $3)) with labels left offset 0.5,0
}
unset multiplot
