#!/usr/bin/env bash
# Fails unless the site at URL serves BUILD in its build.txt. Pages identifies a deployment by its commit, so it can
# report success for a night and still serve the site of the last push.
# usage: release/site/check-deployed.sh URL BUILD [SECONDS]     (by default, it outlasts the ten minutes of Pages' cache)
set -euo pipefail

url=${1:?usage: release/site/check-deployed.sh URL BUILD [SECONDS]}
build=${2:?usage: release/site/check-deployed.sh URL BUILD [SECONDS]}
deadline=$((SECONDS + ${3:-720}))
file=${url%/}/build.txt

while true; do
    served=$(curl --fail --silent --show-error --location --max-time 30 --url "$file") || served=nothing
    [ "$served" != "$build" ] || exit 0
    [ "$SECONDS" -lt "$deadline" ] || break
    sleep 15
done
printf '%s has %q instead of %s, so the site is not the one that was built. Push a new commit to deploy it.\n' "$file" "${served:0:80}" "$build" >&2
exit 1
