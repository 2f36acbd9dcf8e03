/** The read journal for Scala. {@code internal.plugin} implements it. May depend on Pekko only. */
@NullMarked
package io.pekkoraft.persistence.scaladsl;

import org.jspecify.annotations.NullMarked;
