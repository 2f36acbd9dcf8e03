/**
 * For the operator of the event store, which keeps the data of the replicated journal: {@code
 * RaftStore} and its parts for the placement, backups and stored data.
 */
@NullMarked
package io.pekkoraft.store.javadsl;

import org.jspecify.annotations.NullMarked;
