/** The replicated durable state store, with the queries for its changes. */
package io.pekkoraft.internal.store.plugin.state;
