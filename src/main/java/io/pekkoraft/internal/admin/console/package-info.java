/**
 * The web pages of a node: the console shows the cluster, and the dashboard shows the peers of one
 * group, their logs and the messages between them.
 *
 * <p>May depend on {@code http}, {@code javadsl}, {@code status}, {@code internal.raft.protocol},
 * {@code internal.group}, {@code internal.raft.serialization} and {@code internal.common.util}.
 */
@NullMarked
package io.pekkoraft.internal.admin.console;

import org.jspecify.annotations.NullMarked;
