/**
 * TLS for the port of Pekko Raft, which is always that of Artery, and the PEM files of {@code
 * pekko-raft.tls}.
 */
package io.pekkoraft.internal.core.transport.tls;
