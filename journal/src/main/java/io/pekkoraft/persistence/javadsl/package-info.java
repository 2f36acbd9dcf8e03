/**
 * The Java API of the replicated journal: the read journal for Persistence Query, and the tools
 * that delete stored events, snapshots and durable states.
 */
@NullMarked
package io.pekkoraft.persistence.javadsl;

import org.jspecify.annotations.NullMarked;
