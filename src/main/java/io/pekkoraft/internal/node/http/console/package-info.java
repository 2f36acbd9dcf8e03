/** The web page of a node, which shows the nodes, groups and entities of the whole cluster. */
@NullMarked
package io.pekkoraft.internal.node.http.console;

import org.jspecify.annotations.NullMarked;
