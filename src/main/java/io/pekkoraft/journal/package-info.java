/**
 * The public part of the embedded journal: its errors and the interface for its metrics. The plugin
 * is configured as {@code pekko-raft.journal}.
 *
 * <p>May depend on the JDK and on Pekko's actors.
 */
@NullMarked
package io.pekkoraft.journal;

import org.jspecify.annotations.NullMarked;
