#!/usr/bin/env bash
# build.sh CHECKOUT WORK: builds Raftoral, the shop, certificates, and images with the shop's unchanged Dockerfile.
#   shop:1  as shipped
#   shop:2  compatible: an order whose ID starts with "hold" sleeps for a day after it is paid, so that there are open runs
#   shop:3  incompatible: shop:2 with a step before the charge
# The base image is a stand-in for Temurin's: a JRE linked from the local JDK, the local C libraries and BusyBox.
# A last layer makes JVM starts cheap: C1, the serial collector and a CDS archive.
set -euo pipefail
HERE=$(cd "$(dirname "$0")" && pwd)
WORK=$(cd "${2:?a work directory}" && pwd)
if [ "$1" = --images ]; then
  cd "$WORK"
  b() { buildah --root "$WORK/buildah" --runroot /run/buildah --storage-driver overlay "$@"; }
  image() {
    local name=$1 c; c=$(b from scratch); b add -q "$c" "$2" / >/dev/null; shift 2
    b config "$@" "$c"; b commit -q --rm "$c" "localhost/$name" >/dev/null
  }
  image eclipse-temurin:25-jre base --env PATH=/opt/java/openjdk/bin:/bin --env JAVA_HOME=/opt/java/openjdk --env LANG=C.UTF-8
  image pause:1 pause --entrypoint '["/bin/busybox","sh","-c","trap exit TERM; /bin/busybox sleep 1000000 & wait"]'
  bud() { b bud --pull-never --layers --network host --ulimit nofile=4096:4096 --ulimit nproc=4096:4096 "$@"; }
  for v in 1 2 3; do
    cp shop-$v.jar shop/target/shop.jar
    bud -t localhost/shipped:$v shop
    bud -t localhost/shop:$v --build-arg VERSION=$v -f "$HERE/fast-start/Dockerfile" -v "$WORK/certs:/certs:ro" "$HERE/fast-start"
  done
  for i in pause:1 shop:1 shop:2 shop:3; do b push -q --disable-compression localhost/$i oci:oci:localhost/$i; done
  tar -C oci -cf images.tar .
  b images
  exit
fi
ROOT=$(cd "$1" && pwd); JDK=${JAVA_HOME:?set JAVA_HOME to a JDK 25}
cd "$WORK"
repository=$("$HERE/../maven-repository")
maven() { "$ROOT/mvnw" -B -q -Dmaven.repo.local="$WORK/repository" -Dmaven.repo.local.tail="$repository" "$@"; }
(cd "$ROOT"; maven -Dquick -DskipTests -Dmaven.javadoc.skip -pl tools,integrations/spring-boot-starter,integrations/spring-boot-starter-test -am install)
rm -rf certs; RAFTORAL_NO_BUILD=1 "$ROOT/raftoral" certs --out certs --cluster shop --client client --client operator --nodes shop-0,shop-1,shop-2,shop-3,shop-4
rm -rf shop variant; cp -r "$ROOT/examples/services/shop" shop
maven -f shop/pom.xml -Dmaven.test.skip=true package
cp shop/target/shop.jar shop-1.jar
mkdir variant; (cd variant; "$JDK/bin/jar" xf ../shop-1.jar BOOT-INF)
cp shop/src/main/java/com/example/shop/Checkout.java variant
for v in 2 3; do (
  cd variant
  case $v in
    2) sed -i 's|^    status = "PAID";|&\n    if (order.startsWith("hold")) Workflow.sleep(java.time.Duration.ofDays(1));|' Checkout.java ;;
    3) sed -i 's|^    String receipt = |    screen();\n&|; s|^  @Query|  @SideEffect private String screen() { return "ok"; }\n&|' Checkout.java ;;
  esac
  "$JDK/bin/javac" -J-XX:TieredStopAtLevel=1 -g -parameters -proc:none -cp 'BOOT-INF/classes:BOOT-INF/lib/*' -d BOOT-INF/classes Checkout.java
  cp ../shop-1.jar new.jar; "$JDK/bin/jar" u0f new.jar BOOT-INF/classes/com/example/shop/Checkout.class; mv new.jar ../shop-$v.jar
) done
if [ ! -d pause ]; then
  rm -rf base; mkdir -p base/{bin,etc,tmp,opt/java}; chmod 1777 base/tmp
  tools='compiler|javadoc|jdeps|jlink|jpackage|jshell|jartool|jcmd|jconsole|jdi|jstatd|attach|hotspot|editpad|internal|graal|incubator'
  "$JDK/bin/jlink" -J-XX:TieredStopAtLevel=1 --output base/opt/java/openjdk --generate-cds-archive \
    --add-modules "$("$JDK/bin/java" --list-modules | sed 's/@.*//' | grep -Ev "^jdk\.($tools)" | paste -sd,)"
  for l in libc.so.6 libm.so.6 libdl.so.2 libpthread.so.0 librt.so.1 libstdc++.so.6 libgcc_s.so.1 libz.so.1 libresolv.so.2; do
    cp -L --parents /lib/x86_64-linux-gnu/$l base
  done
  cp -L --parents /lib64/ld-linux-x86-64.so.2 base
  cp /bin/busybox base/bin
  for a in $(busybox --list | grep -vx busybox); do ln -s busybox base/bin/$a; done
  [ -e base/bin/install ] || { cp /usr/bin/install base/bin; cp -L --parents $(ldd /usr/bin/install | grep -o '/lib[^ ]*') base; }
  printf 'root:x:0:0::/root:/bin/sh\n' >base/etc/passwd; printf 'root:x:0:\n' >base/etc/group
  printf 'hosts: files dns\n' >base/etc/nsswitch.conf
  mkdir -p pause/bin; cp /bin/busybox pause/bin
fi
rm -rf buildah oci
"$HERE/sandbox.sh" 900 "$HERE/build.sh" --images "$WORK"
rm -rf buildah oci
