# docker build -t raftoral .        in the unpacked distribution
# docker run --network host raftoral cluster status --peers 127.0.0.1:7101
#
# The full distribution can also run a node:
# docker run --network host -v raftoral-n1:/data raftoral node --id n1 --listen 127.0.0.1:7101 --peers n1=127.0.0.1:7101 --data /data
#
# With an image on Alpine, add: RUN apk add --no-cache libstdc++
FROM eclipse-temurin:25-jre
COPY bin /opt/raftoral/bin
COPY lib /opt/raftoral/lib
# RocksDB and network buffers are outside the heap, and need as much again.
ENV RAFTORAL_JAVA_OPTS="-XX:MaxRAMPercentage=50 -XX:MaxDirectMemorySize=256m"
# Creates the AOT cache, which every container would otherwise create again.
RUN /opt/raftoral/bin/raftoral --version
VOLUME /data
ENTRYPOINT ["/opt/raftoral/bin/raftoral"]
