# Makes the shop's JVMs start with little CPU time, so that five nodes and Kubernetes fit on two cores.
ARG VERSION
FROM localhost/shipped:1 AS training
USER 0
COPY train.sh /
RUN sh /train.sh

FROM localhost/shipped:$VERSION
USER 0
COPY --from=training /classes /classes
RUN java -XX:+UseSerialGC -Xshare:dump -Xlog:disable -XX:SharedClassListFile=/classes -XX:SharedArchiveFile=/shop.jsa -cp /app/shop.jar
USER 1000:1000
ENV JAVA_TOOL_OPTIONS="-XX:TieredStopAtLevel=1 -XX:+UseSerialGC -XX:SharedArchiveFile=/shop.jsa -Xlog:aot*=off,cds*=off"
