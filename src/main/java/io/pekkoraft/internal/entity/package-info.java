/**
 * Runs the application's entities on the event store: loads an entity, runs its handlers, and
 * persists their effects, by the rules of Pekko's {@code EventSourcedBehavior}. All application
 * code, serializers included, runs on an executor that is apart from Raft's threads.
 */
package io.pekkoraft.internal.entity;
