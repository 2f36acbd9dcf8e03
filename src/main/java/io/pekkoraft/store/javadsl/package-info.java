/**
 * For the operator of the event store, which keeps the data of the replicated journal: {@code
 * RaftStore} and its parts for backups, projections and the deletion of entities.
 */
@ApiMayChange
@NullMarked
package io.pekkoraft.store.javadsl;

import org.apache.pekko.annotation.ApiMayChange;
import org.jspecify.annotations.NullMarked;
