#!/usr/bin/env bash
# Reports a failed job of the nightly workflow in the one open issue about it, and opens that issue if there is none.
# usage: nightly/comment.sh JOB [SUMMARY_FILE]     (in GitHub Actions, with GH_TOKEN)
set -euo pipefail

title="The nightly run is red"
body="The job \`$1\` failed: $GITHUB_SERVER_URL/$GITHUB_REPOSITORY/actions/runs/$GITHUB_RUN_ID"
if [ -f "${2:-/nonexistent}" ]; then
    # A comment has at most 65,536 characters.
    body+=$'\n\n'$(head -c 60000 "$2")
fi

number=$(gh issue list --state open --limit 1000 --json number,title --jq "map(select(.title == \"$title\"))[0].number // empty")
if [ -n "$number" ]; then
    gh issue comment "$number" --body-file - <<< "$body"
else
    gh issue create --title "$title" --body-file - <<< "$body"
fi
