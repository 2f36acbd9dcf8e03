/**
 * The API for operating the event store, which holds the data of the replicated journal. {@code
 * RaftStore} is the entry point. It provides the classes that manage backups, control projections,
 * and delete entities.
 */
@ApiMayChange
@NullMarked
package io.pekkoraft.store.javadsl;

import org.apache.pekko.annotation.ApiMayChange;
import org.jspecify.annotations.NullMarked;
