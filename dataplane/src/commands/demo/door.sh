#!/usr/bin/env bash
# Draws door.mkv, the clip of the camera in `leat demo`: in 20 seconds, one figure walks to the door.
set -euo pipefail
cd "$(dirname "$0")"

room="color=0xd9d2c5:size=320x180:rate=10:duration=20,drawbox=0:130:320:50:0xa89f91:t=fill"
room+=",drawbox=230:35:60:95:0x8fb8d6:t=fill,drawbox=230:35:60:95:0x5b4636:t=3"
figure="color=black@0:size=28x96:rate=10,format=yuva420p,drawbox=6:0:16:18:0x6b4226:t=fill:replace=1"
figure+=",drawbox=0:20:28:42:0x8c1c13:t=fill:replace=1,drawbox=3:62:22:34:0x1d2d44:t=fill:replace=1"
ffmpeg -nostdin -v error -y -filter_complex \
    "${room}[room]; ${figure}[figure]; [room][figure]overlay=x='(t-2)*60-28':y=58:enable='between(t,2,6.6)':shortest=1" \
    -c:v libx264 -preset veryslow -profile:v baseline -pix_fmt yuv420p -crf 30 -g 10 -sc_threshold 0 -bsf:v filter_units=remove_types=6 \
    -bitexact -live 1 -cluster_time_limit 900 -write_crc32 0 door.mkv
