/** For Java: the read journal of Persistence Query, and the tools that delete stored data. */
@NullMarked
package io.pekkoraft.persistence.javadsl;

import org.jspecify.annotations.NullMarked;
