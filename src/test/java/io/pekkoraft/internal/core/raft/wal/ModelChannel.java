package io.pekkoraft.internal.core.raft.wal;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.MappedByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.channels.FileLock;
import java.nio.channels.ReadableByteChannel;
import java.nio.channels.WritableByteChannel;

/** An open file of a {@link ModelDisk}. Supports only the calls that the journal makes. */
class ModelChannel extends FileChannel {
  private final ModelDisk.File file;
  private int position;

  ModelChannel(ModelDisk.File file) {
    this.file = file;
  }

  @Override
  public int read(ByteBuffer target) {
    int read = read(target, position);
    position += Math.max(0, read);
    return read;
  }

  @Override
  public int read(ByteBuffer target, long offset) {
    return file.read(target, (int) offset);
  }

  @Override
  public int write(ByteBuffer source, long offset) throws IOException {
    return file.write(source, (int) offset);
  }

  @Override
  public void force(boolean withMetadata) throws IOException {
    file.sync(withMetadata);
  }

  @Override
  public long size() {
    return file.size();
  }

  @Override
  public long position() {
    return position;
  }

  @Override
  protected void implCloseChannel() {}

  @Override
  public long read(ByteBuffer[] targets, int first, int count) {
    throw new UnsupportedOperationException();
  }

  @Override
  public int write(ByteBuffer source) {
    throw new UnsupportedOperationException();
  }

  @Override
  public long write(ByteBuffer[] sources, int first, int count) {
    throw new UnsupportedOperationException();
  }

  @Override
  public FileChannel position(long offset) {
    throw new UnsupportedOperationException();
  }

  @Override
  public FileChannel truncate(long size) {
    throw new UnsupportedOperationException();
  }

  @Override
  public long transferTo(long offset, long size, WritableByteChannel target) {
    throw new UnsupportedOperationException();
  }

  @Override
  public long transferFrom(ReadableByteChannel source, long offset, long size) {
    throw new UnsupportedOperationException();
  }

  @Override
  public MappedByteBuffer map(MapMode mode, long offset, long size) {
    throw new UnsupportedOperationException();
  }

  @Override
  public FileLock lock(long offset, long size, boolean shared) {
    throw new UnsupportedOperationException();
  }

  @Override
  public FileLock tryLock(long offset, long size, boolean shared) {
    throw new UnsupportedOperationException();
  }
}
