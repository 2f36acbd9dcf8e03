/**
 * The highest layer of the library. {@code Node} assembles a node from a cluster node, the event
 * store if the application has the journal, backups and status. The extensions here are the steps
 * that Pekko runs while an actor system starts.
 *
 * <p>The subpackages give operators access to a running node: {@code operator} reads stored data
 * and controls the placement, {@code http} has the admin routes and the console, and {@code
 * management} attaches them to Pekko Management.
 */
package io.pekkoraft.internal.node;
