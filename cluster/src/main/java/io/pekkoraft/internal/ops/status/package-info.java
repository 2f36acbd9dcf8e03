/**
 * Collects the status of the whole cluster: its nodes, Raft groups, traffic and problems. The web
 * console, the {@code ctl} command and the metrics all report this same status. {@code
 * ClusterMonitor} is the entry point.
 *
 * <p>This package needs no optional dependency.
 */
@NullMarked
package io.pekkoraft.internal.ops.status;

import org.jspecify.annotations.NullMarked;
