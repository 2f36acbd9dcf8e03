/**
 * The public part of the embedded journal: its errors and the interface for its metrics. The
 * journal is a Pekko Persistence plugin with the id {@code pekko-raft.local-journal}; {@code
 * internal.raft.wal} implements it.
 *
 * <p>May depend on the JDK and on Pekko's actors.
 */
@NullMarked
package io.pekkoraft.journal;

import org.jspecify.annotations.NullMarked;
