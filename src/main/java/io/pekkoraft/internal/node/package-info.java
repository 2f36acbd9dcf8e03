/**
 * The highest layer of the library. {@code Node} builds a node of the event store from the lower
 * layers, in order. The extensions here are the steps that Pekko runs while an actor system starts.
 */
package io.pekkoraft.internal.node;
