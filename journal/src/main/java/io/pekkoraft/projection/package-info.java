/**
 * Declarations of views, their secondary indexes and their queries, shared by the Java and Scala
 * APIs. A view is a read model that a projection maintains in the event store (this library's
 * replicated journal). The subpackages {@code javadsl} and {@code scaladsl} contain the classes
 * that fill and read views.
 */
@NullMarked
package io.pekkoraft.projection;

import org.jspecify.annotations.NullMarked;
