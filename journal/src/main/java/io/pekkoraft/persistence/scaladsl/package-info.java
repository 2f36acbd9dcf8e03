/**
 * The Scala API of the replicated journal: the read journal for Persistence Query, and the tools
 * that delete stored events, snapshots and durable states.
 */
@NullMarked
package io.pekkoraft.persistence.scaladsl;

import org.jspecify.annotations.NullMarked;
