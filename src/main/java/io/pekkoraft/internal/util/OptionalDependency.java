package io.pekkoraft.internal.util;

import java.util.List;

/**
 * The dependencies that only some features need. An application that uses such a feature has to add
 * the dependency itself.
 */
public enum OptionalDependency {
  CLUSTER_SHARDING(
      "org.apache.pekko:pekko-cluster-sharding-typed_2.13",
      "org.apache.pekko.cluster.sharding.typed.javadsl.ClusterSharding"),
  MICROMETER("io.micrometer:micrometer-core", "io.micrometer.core.instrument.MeterRegistry"),
  NETTY(
      "io.netty:netty-handler 4.2",
      "io.netty.handler.ssl.SslHandler",
      "io.netty.channel.MultiThreadIoEventLoopGroup"),
  PEKKO_PKI("org.apache.pekko:pekko-pki_2.13", "org.apache.pekko.pki.pem.PEMDecoder"),
  PROMETHEUS(
      "io.micrometer:micrometer-registry-prometheus",
      "io.micrometer.prometheusmetrics.PrometheusMeterRegistry");

  private final String artifact;
  private final List<String> types;

  /**
   * @param artifact the group and the name of the dependency, and its version if that matters
   * @param types the names of classes in the dependency and in its transitive dependencies
   */
  OptionalDependency(String artifact, String... types) {
    this.artifact = artifact;
    this.types = List.of(types);
  }

  /**
   * Checks that the application has this dependency.
   *
   * @param features the features that need it, in the plural, for the error message
   * @throws IllegalStateException if it is missing; the message names the dependency to add
   */
  public void requireFor(String features) {
    try {
      for (var type : types) {
        Class.forName(type, false, OptionalDependency.class.getClassLoader());
      }
    } catch (ClassNotFoundException e) {
      throw new IllegalStateException(
          features + " need " + artifact + ". Add it to the dependencies of the application.", e);
    }
  }
}
