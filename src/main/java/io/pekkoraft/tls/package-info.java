/** For an application that has no TLS for Artery yet: mutual TLS between nodes from PEM files. */
@ApiMayChange
@NullMarked
package io.pekkoraft.tls;

import org.apache.pekko.annotation.ApiMayChange;
import org.jspecify.annotations.NullMarked;
