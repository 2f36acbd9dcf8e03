/**
 * The console: a web page that a node serves, and that shows the nodes, Raft groups and entities of
 * the whole cluster.
 */
@NullMarked
package io.pekkoraft.internal.node.http.console;

import org.jspecify.annotations.NullMarked;
