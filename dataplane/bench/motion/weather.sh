#!/usr/bin/env bash
# Draws five minutes of rain, clouds, dusk and a trembling camera on the first picture of a clip: weather.sh CLIP PREFIX
set -euo pipefail
clip=$1 prefix=$2

draw() {
    local still="trim=end_frame=1,scale=640:360,setsar=1,format=gray,loop=-1:1,settb=1/2,setpts=N,fps=2"
    ffmpeg -nostdin -v error -y -i "$clip" -an -filter_complex "$still,$2,format=yuv420p,noise=c0s=8:c0f=t" \
        -t 75 -c:v libx264 -preset superfast -crf 28 -g 4 "$prefix-$1.mkv"
}

# A small layer of light, which is faster to calculate than each pixel.
layer() {
    echo "null[a];nullsrc=$1:r=2,format=gray,geq='$2',scale=640:360,setsar=1[b];[a][b]blend=all_mode=$3"
}

draw rain "$(layer 320x18 '140*lt(random(0),0.002*min(T,20))' screen)"
draw clouds "$(layer 64x36 '255-100/(1+exp(5*sin((X-8*T)/15+sin(Y/9+T/7))))' multiply)"
draw dusk "$(layer 2x2 '255-2.9*T+40*gt(T,50)' multiply),noise=c0s=14:c0f=t"
draw trembling "rotate=0.004*sin(17*t),crop=620:340:10+5*sin(31*t):10+5*sin(47*t):exact=1"
