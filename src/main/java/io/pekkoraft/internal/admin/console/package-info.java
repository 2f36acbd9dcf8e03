/**
 * The web page of a node, which shows the nodes, groups and entities of the whole cluster.
 *
 * <p>May depend on {@code internal.admin.http}, whose routes supply the page's data.
 */
@NullMarked
package io.pekkoraft.internal.admin.console;

import org.jspecify.annotations.NullMarked;
