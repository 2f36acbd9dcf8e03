/** The read journal for Java. {@code internal.plugin} implements it. May depend on Pekko only. */
@NullMarked
package io.pekkoraft.persistence.javadsl;

import org.jspecify.annotations.NullMarked;
