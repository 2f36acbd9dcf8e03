/** Mutual TLS between nodes from PEM files, for applications that have no TLS for Artery yet. */
@NullMarked
package io.pekkoraft.tls;

import org.jspecify.annotations.NullMarked;
