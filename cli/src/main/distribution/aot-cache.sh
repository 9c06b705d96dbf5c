#!/bin/sh
# aot-cache.sh DIRECTORY JAVA JARS ARGUMENT...
# Prints the path of the AOT cache for the raftoral command with these arguments, and creates it if necessary.
# Fails if the command must run without one. JARS is a class path, and DIRECTORY belongs beside its jars.
directory=$1 java=$2 jars=$3
exec 2>/dev/null </dev/null
case "${4:-} ${5:-}" in
  "workflow load") exit 1 ;;
  workflow\ * | schedule\ * | queue\ * | task\ * | cluster\ * | --*) ;;
  *) exit 1 ;;
esac
# The JVM would refuse to start with some of these, and ignore the cache with others.
case "${RAFTORAL_JAVA_OPTS:-} ${JAVA_TOOL_OPTIONS:-} ${JDK_JAVA_OPTIONS:-} ${_JAVA_OPTIONS:-}" in
  *GC* | *[Ss]hare* | *AOT* | *CDS* | *Archive* | *agent* | *-module* | *--add-* | *@* | *File=*) exit 1 ;;
esac

# Each JDK and each build of the jars has its own entry. The second form of stat is for macOS.
set -f
IFS=:
# shellcheck disable=SC2086
files=$(stat -L -c '%s %Y' "$java" $jars || stat -L -f '%z %m' "$java" $jars) || exit 1
entry=$directory/$(echo "$jars $files" | cksum | tr -d ' ')
cache=$entry/raftoral.aot

# A cache contains code, so only this user and root may be able to change it.
is_private() {
  [ -z "$(find "$@" -prune \( -type l -o -perm -020 -o -perm -002 -o ! -user "$(id -u)" ! -user 0 \) -print || echo failed)" ]
}

if [ ! -s "$cache" ]; then
  umask 022
  [ -O "${directory%/*}" ] && mkdir -p "$directory" && is_private "$directory" || exit 1
  # The process that makes the entry fills it, and the others do not wait. After a failure, the next attempt is a day later.
  find "$entry" -prune -mtime +0 -exec rm -rf {} +
  mkdir "$entry" && cd "$entry" || exit 1
  find "$directory" -mindepth 1 -maxdepth 1 ! -name "${entry##*/}" -exec rm -rf {} +
  unset JAVA_TOOL_OPTIONS JDK_JAVA_OPTIONS _JAVA_OPTIONS
  # Cached adapters are machine code for this CPU, but an image or a shared disk reaches other machines.
  "$java" --enable-native-access=ALL-UNNAMED -XX:TieredStopAtLevel=1 -XX:+UseSerialGC \
    -XX:+UnlockDiagnosticVMOptions -XX:-AOTAdapterCaching -XX:-AOTRecordTraining -XX:AOTCacheOutput=new.aot \
    -cp "$jars" io.raftoral.cli.CacheTraining >log 2>&1 && mv new.aot "$cache" || exit 1
fi
is_private "$directory" "$entry" "$cache" && printf '%s\n' "$cache"
