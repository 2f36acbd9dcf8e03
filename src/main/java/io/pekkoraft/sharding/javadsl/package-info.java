/**
 * For an application that runs {@code RaftEntity}: {@code RaftSharding} starts a type of entities,
 * and {@code EntityRef} sends commands to one. The API is modeled on Pekko Cluster Sharding.
 */
@NullMarked
package io.pekkoraft.sharding.javadsl;

import org.jspecify.annotations.NullMarked;
