#!/usr/bin/env bash
# Runs ESLint and the TypeScript checker on the console's front end. The first run installs both from npm.
set -euo pipefail
cd "$(dirname "$0")/../.."
modules=$(tests/console/install.sh node)/node_modules
# Both tools, and editors, look for packages in the directories above a source file.
ln -sfnT "$modules" services/console/node_modules
cd services/console/web
code=0
"$modules/.bin/eslint" --max-warnings 0 . || code=1
"$modules/.bin/tsc" --pretty false || code=1
exit "$code"
