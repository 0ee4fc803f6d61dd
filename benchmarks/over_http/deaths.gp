# Draws the chart of the script `deaths`, which defines $rates, $deaths and setup.
# The background is transparent, and the colors suit light and dark pages.
gray = "#768390"
blue = "#2f81f7"
red = "#e5534b"
green = "#2e9a4b"

stats $rates nooutput
top = 1.15 * STATS_max_y

set terminal svg size 840,340 font "sans-serif,14" noenhanced name "Writes"
set border 3 linecolor rgb gray
set tics nomirror out textcolor rgb gray
set xtics 3 format "%g s"
set xrange [0:ceil(STATS_max_x)]
set yrange [0:top]
set xlabel setup textcolor rgb gray
set ylabel "acknowledged writes a second" textcolor rgb gray
set tmargin 2
set rmargin 5
unset key

plot $rates with lines linewidth 2 linecolor rgb blue, \
  $deaths using 1:(0):(0):(top) with vectors nohead dashtype 2 linecolor rgb red, \
  $deaths using 1:(top):3 with labels offset 0,0.6 textcolor rgb red, \
  $deaths using 2:(0.05 * top) with points pointtype 9 linecolor rgb green, \
  $deaths using 2:(0.05 * top):("a listener\nsteps in") with labels left offset 1,0.9 \
    textcolor rgb green
