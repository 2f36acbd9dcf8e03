/**
 * A downing provider for Pekko Cluster that lets a Raft quorum decide which members stay in the
 * cluster. The decisions are made in the subpackage {@code rules}. This package connects those
 * rules to the extension points of Pekko Cluster, to the placement (which assigns replicas to
 * nodes) and to the library's network transport. See docs/operations/deployment.md.
 */
package io.pekkoraft.internal.cluster.downing;
