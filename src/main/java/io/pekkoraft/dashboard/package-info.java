/**
 * The web pages of a node: the console shows the cluster, and the dashboard shows the peers of one
 * group, their logs and the messages between them.
 *
 * <p>May depend on {@code http}, {@code javadsl}, {@code status}, {@code internal.protocol}, {@code
 * internal.runtime}, {@code internal.serialization} and {@code internal.util}.
 */
@NullMarked
package io.pekkoraft.dashboard;

import org.jspecify.annotations.NullMarked;
