/**
 * The status of a cluster, which {@code RaftManagement.status} returns, and which the console,
 * {@code ctl} and the metrics show.
 *
 * <p>May depend on the value types of {@code sharding} and {@code backup}.
 */
@NullMarked
package io.pekkoraft.status;

import org.jspecify.annotations.NullMarked;
