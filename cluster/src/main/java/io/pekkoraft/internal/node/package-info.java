/**
 * The highest layer of the library, which assembles a running node. {@code Node} combines the
 * cluster support, a plug-in (such as the replicated journal), backups and status reporting. The
 * extensions in this package are the entry points that Pekko runs while an actor system starts.
 *
 * <p>The subpackages give operators access to a running node: {@code operator} reads stored data
 * and controls the placement of replicas, {@code http} contains the admin routes and the web
 * console, and {@code management} attaches the routes to Pekko Management.
 */
package io.pekkoraft.internal.node;
