/**
 * TLS for HTTP and for the connections between nodes, from PEM files. Certificates are reloaded
 * while a node runs.
 *
 * <p>May depend on the JDK, SLF4J, Typesafe Config, Pekko's annotations and PEM decoder, and {@code
 * internal.common.util}.
 */
@NullMarked
package io.pekkoraft.tls;

import org.jspecify.annotations.NullMarked;
