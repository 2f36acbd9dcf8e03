/** For Scala: the read journal of Persistence Query, and the tools that delete stored data. */
@NullMarked
package io.pekkoraft.persistence.scaladsl;

import org.jspecify.annotations.NullMarked;
