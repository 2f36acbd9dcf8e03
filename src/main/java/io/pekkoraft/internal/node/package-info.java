/**
 * The highest layer of the library. {@code Node} assembles a node from a cluster node, the event
 * store if the application has the journal, backups and status. The extensions here are the steps
 * that Pekko runs while an actor system starts.
 */
package io.pekkoraft.internal.node;
