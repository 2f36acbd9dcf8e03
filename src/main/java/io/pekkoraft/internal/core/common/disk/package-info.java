/**
 * The implementation of {@code DiskMap}, a state that is larger than the heap (thesis §5.2). {@link
 * io.pekkoraft.internal.core.common.disk.LayeredMap} keeps the recent changes in memory, above a
 * {@link io.pekkoraft.internal.core.common.disk.MapStore} that changes only when a peer takes a
 * snapshot. The package knows nothing of Raft, and depends on no other package of the library.
 */
@NullMarked
package io.pekkoraft.internal.core.common.disk;

import org.jspecify.annotations.NullMarked;
