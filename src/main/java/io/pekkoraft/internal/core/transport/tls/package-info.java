/**
 * TLS for the TCP port on which Pekko Raft nodes communicate. This port always uses the same TLS
 * configuration as Pekko's Artery remoting. The package also loads the PEM files that are
 * configured under {@code pekko-raft.tls}.
 */
package io.pekkoraft.internal.core.transport.tls;
