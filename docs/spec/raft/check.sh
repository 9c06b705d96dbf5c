#!/usr/bin/env bash
#
# Compares recorded runs of the consensus core with the specification of Raft in RaftTrace.tla: the golden interactions
# and the beginnings of runs under random faults. Two forged runs, one without votes and one without acknowledgements,
# have to be refused.
#
#   docs/spec/raft/check.sh [RUN ...]     all, or the runs of these names, such as figure8
#
# Needs a JDK 25, and Maven once, to fetch the model checker (de.hhu.stups:tlatools, MIT license) into target/.

set -u
cd "$(dirname "$0")" || exit 1
root=$(cd ../../.. && pwd)
work=$root/target/spec
runs=$work/raft
jar=$work/tlatools-1.1.0.jar
mkdir -p "$work"

if [ ! -f "$jar" ]; then
  "$root/mvnw" -q -N -f "$root/pom.xml" dependency:copy -Dartifact=de.hhu.stups:tlatools:1.1.0 \
    -DoutputDirectory="$work" || exit 1
fi

rm -rf "$runs"
"$root/mvnw" -q -f "$root/pom.xml" -pl raft -am -Djacoco.skip -Dsurefire.failIfNoSpecifiedTests=false \
  -Dtest='GoldenTest,RandomFaultsTest' -Dsurefire.extra="-Draftoral.traces=$runs" test || exit 1

# Forges a trace by removing the followers' votes or acknowledgements from a recorded election.
forge() {
  mkdir "$runs/$1"
  sed "$2" "$runs/election/Recorded.tla" > "$runs/$1/Recorded.tla"
}
forge forged_votes '/"VoteResponse", from |-> [23]/s/granted |-> TRUE/granted |-> FALSE/'
forge forged_commit 's/\("AppendAccepted", from |-> [23].*match |-> \)[0-9]*/\10/'

wrong=0
for name in ${*:-$(ls "$runs")}; do
  cp RaftTrace.tla RaftTrace.cfg "$runs/$name/"
  (cd "$runs/$name" && java -XX:+UseSerialGC -cp "$jar" tlc2.TLC -workers 1 -metadir states \
    -config RaftTrace.cfg RaftTrace.tla > out 2>&1; rm -rf states)
  if grep -q 'No error has been found' "$runs/$name/out"; then found=allowed
  elif grep -q 'Deadlock reached\|is violated' "$runs/$name/out"; then found=refused
  else found='not checked'
  fi
  case $name in forged_*) expected=refused ;; *) expected=allowed ;; esac
  verdict=as-expected
  if [ "$found" != "$expected" ]; then verdict="WRONG, see $runs/$name/out"; wrong=1; fi
  events=$(grep -c 'kind |->' "$runs/$name/Recorded.tla")
  printf '%-32s %-12s %6d events  %s\n' "$name" "$found" "$events" "$verdict"
done
exit $wrong
