# shellcheck shell=sh
# Lists in /classes what a node loads to start and to serve an order.
set -eu
bundle=--spring.ssl.bundle.pem.node
java -XX:TieredStopAtLevel=1 -XX:+UseSerialGC -XX:DumpLoadedClassList=/loaded -jar shop.jar --server.address=127.0.0.1 \
  --raftoral.ssl.bundle=node $bundle.truststore.certificate=file:/certs/ca.pem \
  $bundle.keystore.certificate=file:/certs/shop-0.pem $bundle.keystore.private-key=file:/certs/shop-0.key &
node=$!
until wget -q -O /dev/null http://127.0.0.1:8080/actuator/health/readiness 2>/dev/null; do kill -0 $node; sleep 1; done
printf 'PUT /orders/1?cents=1 HTTP/1.0\r\n\r\n' | nc 127.0.0.1 8080
kill $node
wait $node || true
# Classes of custom loaders, such as woven workflows, differ between the builds.
grep -v ' source: ' /loaded >/classes
