/**
 * Declares views, their secondary indexes and their queries, for Java and Scala. The packages
 * {@code javadsl} and {@code scaladsl} fill and read them.
 */
@NullMarked
package io.pekkoraft.projection;

import org.jspecify.annotations.NullMarked;
