package io.pekkoraft.internal.core.raft.protocol;

import io.pekkoraft.internal.core.common.util.MessageBatcher.Batch;
import io.pekkoraft.protocol.ClientMessage.ReadRequest;
import io.pekkoraft.protocol.RaftMessage;

/**
 * A batch of read requests from clients in the peer's own actor system. Answering a read costs the
 * peer less than passing a message through its mailbox, so reads that arrive together share one
 * message.
 */
public record ReadBatch(Batch<ReadRequest<?>> reads) implements RaftMessage {}
