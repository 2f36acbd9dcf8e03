/** For an application that has no TLS for Artery yet: mutual TLS between nodes from PEM files. */
@NullMarked
package io.pekkoraft.tls;

import org.jspecify.annotations.NullMarked;
