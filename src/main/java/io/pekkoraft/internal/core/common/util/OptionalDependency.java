package io.pekkoraft.internal.core.common.util;

import java.util.List;

/**
 * Dependencies that may be missing from an application's class path: Pekko modules, libraries that
 * only some features need, and libraries that an application can exclude. Calling {@link
 * #requireFor} before a dependency is used produces an error message that names the missing
 * artifact.
 */
public enum OptionalDependency {
  ACTOR_TYPED(SupportedStack.pekkoModule("actor-typed"), "org.apache.pekko.actor.typed.Behavior"),
  AWS_S3(
      "software.amazon.awssdk:s3 and url-connection-client 2.30 or later",
      "software.amazon.awssdk.services.s3.S3Client",
      "software.amazon.awssdk.core.checksums.RequestChecksumCalculation",
      "software.amazon.awssdk.http.urlconnection.UrlConnectionHttpClient"),
  BOUNCY_CASTLE("org.bouncycastle:bcpkix-jdk18on", "org.bouncycastle.openssl.PEMParser"),
  JACKSON(
      SupportedStack.pekkoModule("serialization-jackson"),
      "org.apache.pekko.serialization.jackson.JacksonMigration"),
  MICROMETER("io.micrometer:micrometer-core", "io.micrometer.core.instrument.MeterRegistry"),
  NETTY("io.netty:netty-handler 4.1 or 4.2", "io.netty.handler.ssl.SslHandler"),
  PEKKO_HTTP(SupportedStack.pekkoArtifact("http"), "org.apache.pekko.http.javadsl.Http"),
  PERSISTENCE(
      SupportedStack.pekkoModule("persistence"), "org.apache.pekko.persistence.Persistence"),
  PERSISTENCE_QUERY(
      SupportedStack.pekkoModule("persistence-query"), "org.apache.pekko.persistence.query.Offset"),
  PROMETHEUS(
      "io.micrometer:micrometer-registry-prometheus",
      "io.micrometer.prometheusmetrics.PrometheusMeterRegistry");

  private final String artifact;
  private final List<String> classNames;

  /**
   * Describes a dependency.
   *
   * @param artifact the Maven group id and artifact id of the dependency, and its version if that
   *     matters
   * @param classNames the names of the classes that must all be loadable for the dependency to
   *     count as present
   */
  OptionalDependency(String artifact, String... classNames) {
    this.artifact = artifact;
    this.classNames = List.of(classNames);
  }

  /**
   * Checks that the application has this dependency.
   *
   * @param features the plural subject of the error message, such as {@code Metrics}
   * @throws IllegalStateException if the dependency is missing; the message names it
   */
  public void requireFor(String features) {
    try {
      for (var className : classNames) {
        Class.forName(className, false, OptionalDependency.class.getClassLoader());
      }
    } catch (ClassNotFoundException e) {
      throw new IllegalStateException(
          features + " need " + artifact + ". Add it to the dependencies of the application.", e);
    }
  }
}
