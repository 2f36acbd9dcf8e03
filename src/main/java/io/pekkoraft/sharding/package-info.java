/**
 * For the author of an entity that runs at its Raft leader: {@code RaftEntity}, which is written
 * with the handlers and effects of Pekko Persistence.
 *
 * <p>{@code io.pekkoraft.sharding.javadsl} starts such entities, and sends commands to them.
 */
@NullMarked
package io.pekkoraft.sharding;

import org.jspecify.annotations.NullMarked;
