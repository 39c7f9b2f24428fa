#!/usr/bin/env bash
# Installs a model server, a model and footage for the tests of detectors, outside the repository, unless they are there.
set -euo pipefail
cd "$(dirname "$0")"

cache=${LEAT_E2E_SERVERS:-/var/tmp/leat-e2e-servers}
mkdir -p "$cache"

if ! cmp -s mlserver-requirements.txt "$cache/mlserver/installed"; then
    # PyTorch from PyPI would bring gigabytes of libraries for GPUs.
    ../conda-forge.sh "$cache/mlserver" python=3.11 'pytorch=2.13.0=cpu_generic*' 'torchvision=0.28.0=cpu*'
    ../.venv/bin/uv pip install --quiet --python "$cache/mlserver" --requirement mlserver-requirements.txt
    cp mlserver-requirements.txt "$cache/mlserver/installed"
fi

# DETR by Meta (Apache License 2.0), trained on COCO.
for file in config.json preprocessor_config.json model.safetensors; do
    [ -f "$cache/detr-resnet-50/$file" ] ||
        "$cache/mlserver/bin/hf" download --quiet facebook/detr-resnet-50 "$file" --local-dir "$cache/detr-resnet-50" \
            --revision 1d5f47bd3bdd2c4bbfa585418ffe6da5028b4c0b
done

[ -f "$cache/detr-onnx/model.onnx" ] ||
    HF_HUB_OFFLINE=1 "$cache/mlserver/bin/python" export_detr.py "$cache/detr-resnet-50" "$cache/detr-onnx"

# Footage of pedestrians, from OpenCV's examples.
if [ ! -f "$cache/vtest.avi" ]; then
    download=$(mktemp -d)
    sudo=$([ "$(id -u)" = 0 ] || echo sudo)
    (cd "$download" && { apt-get download -qq opencv-doc || { $sudo apt-get update -qq && apt-get download -qq opencv-doc; }; })
    dpkg-deb --fsys-tarfile "$download"/*.deb | tar -x -O --wildcards '*/vtest.avi' >"$download/vtest.avi"
    mv "$download/vtest.avi" "$cache/"
    rm -r "$download"
fi
