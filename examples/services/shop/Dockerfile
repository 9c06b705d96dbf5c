# Build target/shop.jar first, as README.md describes. Then: docker build -t shop:1 .
# With -Plinux64, the default on Linux, the jar omits 57 MiB of RocksDB's libraries for other systems.
FROM eclipse-temurin:25-jre AS layers
WORKDIR /build
COPY target/shop.jar shop.jar
RUN java -Djarmode=tools -jar shop.jar extract --layers --destination layers

FROM eclipse-temurin:25-jre
RUN install -d -o 1000 -g 1000 /data
WORKDIR /app
# The layers that change least come first, so that a new build of the service reuses them.
COPY --from=layers /build/layers/dependencies/ ./
COPY --from=layers /build/layers/snapshot-dependencies/ ./
COPY --from=layers /build/layers/application/ ./
# Kubernetes can verify runAsNonRoot only for a numeric user.
USER 1000:1000
# RocksDB and the network buffers are outside the heap, so the heap gets half of the memory limit.
# A replaced pod has a new address, so the JVM caches DNS results for 2 s instead of 30 s.
ENV JDK_JAVA_OPTIONS="-XX:MaxRAMPercentage=50 -XX:MaxDirectMemorySize=256m -Dsun.net.inetaddr.ttl=2"
ENV RAFTORAL_DATADIR=/data
EXPOSE 8080
# Without a shell, the JVM receives SIGTERM and shuts down gracefully.
ENTRYPOINT ["java", "--enable-native-access=ALL-UNNAMED", "-jar", "shop.jar"]
