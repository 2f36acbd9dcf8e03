/**
 * The bodies of admin requests and responses, which the HTTP routes and {@code ctl} share, and
 * their JSON. Public records such as {@code ClusterStatus} are sent as they are. The console's
 * scripts read the same fields by name.
 */
@NullMarked
package io.pekkoraft.internal.adminapi;

import org.jspecify.annotations.NullMarked;
