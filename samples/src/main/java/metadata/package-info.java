/**
 * A metadata service in the style of etcd, whose state is on RocksDB. {@link metadata.Protocol} has
 * its requests, and {@link metadata.Metadata} is the state machine.
 */
@NullMarked
package metadata;

import org.jspecify.annotations.NullMarked;
