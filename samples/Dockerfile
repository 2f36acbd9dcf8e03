# The image for the manifests in ops/kubernetes. Build it in the top directory of the repository:
#
#   mvn install -DskipTests
#   CACHE=off samples/build shop
#   docker build --file samples/Dockerfile --tag registry.example.com/shop:1.0.0 .
FROM eclipse-temurin:25-jre
RUN apt-get update && apt-get install --yes --no-install-recommends curl && rm -rf /var/lib/apt/lists/*

# An AOT cache works only with the JDK that created it, so both caches are created in the image.
COPY target/pekko-raft target/pekko-raft.jar /tool/
ENV PATH=/tool:$PATH PEKKO_RAFT_CACHE=/tool/cache
RUN PEKKO_RAFT_CACHE_WAIT=on pekko-raft --version && chmod a+r /tool/cache/*.aot

COPY samples/create-cache samples/target/shop/*.jar /app/
RUN /app/create-cache /app shop && chmod a+r /app/shop.aot

USER 10001:10001
CMD ["java", "@/app/shop.options", "shop.Shop"]
