/**
 * Configures mutual TLS between nodes from PEM files. This package is for applications that have
 * not already configured TLS for Artery, Pekko's remoting transport.
 */
@ApiMayChange
@NullMarked
package io.pekkoraft.tls;

import org.apache.pekko.annotation.ApiMayChange;
import org.jspecify.annotations.NullMarked;
