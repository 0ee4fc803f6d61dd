# Draws the chart of the script `slow_disks`, which defines slow_from, $ours, $etcd3 and $etcd5.
gray = "#768390"
red = "#e5534b"

set terminal svg size 840,340 font "sans-serif,14" noenhanced name "Writes"
set border 3 linecolor rgb gray
set tics nomirror out textcolor rgb gray
set xtics 5 format "%g s"
set yrange [0:*]
set ylabel "acknowledged writes a second" textcolor rgb gray
set tmargin 2
set rmargin 5
set key below textcolor rgb gray
set arrow from slow_from, graph 0 to slow_from, graph 1 nohead dashtype 2 linecolor rgb red
set label "two disks turn slow" at slow_from, graph 1 center offset 0,0.6 textcolor rgb red

plot $ours with lines linewidth 2 linecolor rgb "#2f81f7" title "3 voters and 2 listeners", \
  $etcd3 with lines linewidth 2 linecolor rgb "#c69026" title "etcd, 3 voters", \
  $etcd5 with lines linewidth 2 linecolor rgb "#2e9a4b" title "etcd, 5 voters"
