#!/usr/bin/env bash
# Builds the site in target/site/public, and checks it. Installs mdBook and Pagefind into kab's cache if they are missing.
# usage: release/site/build.sh [--repository URL] [--nightly FOLDER]     (or: just site)
set -euo pipefail
tools="${KAB_CACHE:-${XDG_CACHE_HOME:-$HOME/.cache}/kab}/tools"
mdbook_version=0.5.2
pagefind_version=1.6.0

mdbook=$tools/mdbook-$mdbook_version
if [ ! -x "$mdbook/bin/mdbook" ]; then
    { command -v micromamba > /dev/null && micromamba create -qy -p "$mdbook" -c conda-forge "mdbook=$mdbook_version"; } ||
        cargo install --locked --debug --no-default-features --root "$mdbook" "mdbook@$mdbook_version"
fi
pagefind=$tools/pagefind-$pagefind_version
[ -d "$pagefind/pagefind_bin" ] ||
    python3 -m pip install --quiet --disable-pip-version-check --target "$pagefind" "pagefind_bin==$pagefind_version"

PATH=$mdbook/bin:$PATH PYTHONPATH=$pagefind exec python3 -B "$(dirname "$0")/build.py" "$@"
