package io.synap.replication.files;

import io.synap.protocol.memory.RawMemory;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.SortedMap;
import java.util.TreeMap;

/** An open file of the simulated file system. Thread-safe by the file system's lock. */
final class SimulatedFile implements FileHandle {
    private static final int SECTOR = 512;

    /** The content of a file: sectors that are not all zero, and the durable ones. */
    @SuppressWarnings("ReferenceEquality") // Every write makes new sectors, so the same array is the same write.
    static final class Content {
        private final SortedMap<Long, byte[]> sectors = new TreeMap<>();
        private Map<Long, byte[]> durable = new TreeMap<>();
        /** Sectors that a failed sync did not write. The system treats them as written until they change. */
        private final Map<Long, byte[]> dropped = new TreeMap<>();

        private long size;
        private long durableSize;
        /** The bytes with reserved disk space. */
        private long allocated;

        void write(long position, byte[] bytes, int count) {
            for (int i = 0; i < count; ) {
                long sector = (position + i) / SECTOR;
                int from = (int) ((position + i) % SECTOR);
                int length = Math.min(SECTOR - from, count - i);
                byte[] old = sectors.get(sector);
                byte[] changed = old == null ? new byte[SECTOR] : old.clone();
                System.arraycopy(bytes, i, changed, from, length);
                sectors.put(sector, changed);
                i += length;
            }
            size = Math.max(size, position + count);
        }

        void setSize(long newSize) {
            if (newSize < size) {
                long last = newSize / SECTOR;
                sectors.keySet().removeIf(sector -> sector > last);
                byte[] cut = sectors.get(last);
                if (cut != null) {
                    byte[] changed = new byte[SECTOR];
                    System.arraycopy(cut, 0, changed, 0, (int) (newSize % SECTOR));
                    sectors.put(last, changed);
                }
            }
            size = newSize;
        }

        long size() {
            return size;
        }

        void sync() {
            Map<Long, byte[]> written = new TreeMap<>(sectors);
            dropped.forEach((number, bytes) -> {
                if (sectors.get(number) == bytes) {
                    written.remove(number);
                    Optional.ofNullable(durable.get(number)).ifPresent(old -> written.put(number, old));
                }
            });
            durable = written;
            durableSize = size;
        }

        void failSync() {
            sectors.forEach((number, bytes) -> {
                if (durable.get(number) != bytes) {
                    dropped.put(number, bytes);
                }
            });
        }

        /** Each sector that was not durable has its old or its new content. */
        Content afterCut(Random random) {
            Content after = new Content();
            after.size = random.nextBoolean() ? size : durableSize;
            after.sectors.putAll(durable);
            int taste = random.nextInt(4);
            for (Map.Entry<Long, byte[]> sector : sectors.entrySet()) {
                boolean kept = taste == 0 || (taste != 1 && random.nextInt(taste + 1) != 0);
                boolean writable = dropped.get(sector.getKey()) != sector.getValue();
                if (kept && writable && !Arrays.equals(durable.get(sector.getKey()), sector.getValue())) {
                    after.sectors.put(sector.getKey(), sector.getValue());
                }
            }
            after.setSize(after.size);
            after.sync();
            return after;
        }

        void flip(long bit) {
            byte[] changed =
                    sectors.getOrDefault(bit / 8 / SECTOR, new byte[SECTOR]).clone();
            changed[(int) (bit / 8 % SECTOR)] ^= (byte) (1 << bit % 8);
            sectors.put(bit / 8 / SECTOR, changed);
            sync();
        }

        byte[] toArray() {
            byte[] all = new byte[(int) size];
            sectors.forEach((sector, bytes) -> {
                int at = (int) (sector * SECTOR);
                if (at < all.length) {
                    System.arraycopy(bytes, 0, all, at, Math.min(SECTOR, all.length - at));
                }
            });
            return all;
        }

        void trimZeros(long keptBytes) {
            size = Math.min(size, (sectors.isEmpty() ? 0 : (sectors.lastKey() + 1) * SECTOR) + keptBytes);
        }

        Content copySynced() {
            Content copy = new Content();
            byte[] zeros = new byte[SECTOR];
            durable.forEach((number, bytes) -> {
                if (!Arrays.equals(bytes, zeros)) {
                    copy.sectors.put(number, bytes);
                }
            });
            copy.size = durableSize;
            copy.sync();
            return copy;
        }

        Content copy() {
            Content copy = new Content();
            copy.sectors.putAll(sectors);
            copy.size = size;
            copy.sync();
            return copy;
        }
    }

    private final SimulatedFileStore files;
    private final Path path;
    private final Content content;
    private final int epoch;
    private final boolean writable;

    SimulatedFile(SimulatedFileStore files, Path path, Content content, int epoch, boolean writable) {
        this.files = files;
        this.path = path;
        this.content = content;
        this.epoch = epoch;
        this.writable = writable;
    }

    @Override
    public long size() throws IOException {
        synchronized (files) {
            files.checkAlive(epoch);
            return content.size;
        }
    }

    @Override
    public void write(long position, long address, long length) throws IOException {
        byte[] bytes = RawMemory.toArray(address, (int) length);
        synchronized (files) {
            checkWritable();
            try {
                files.countWrite();
            } catch (IOException e) {
                // The power fails during the write, so any part of it may reach the disk.
                content.write(position, bytes, (int) (length / 2));
                throw e;
            }
            long given = Math.clamp(content.allocated - position, 0, length);
            long room = given + (given == length ? 0 : files.spend(path, length - given));
            content.write(position, bytes, (int) room);
            if (room < length || files.failsWritesAsFull) {
                throw new IOException("No space left on device");
            }
        }
    }

    @Override
    public long read(long position, long address, long length) throws IOException {
        synchronized (files) {
            files.checkAlive(epoch);
            long count = Math.max(0, Math.min(length, content.size - position));
            long end = position + count;
            RawMemory.fill(address, count, (byte) 0);
            content.sectors.subMap(position / SECTOR, Math.ceilDiv(end, SECTOR)).forEach((number, sector) -> {
                long from = Math.max(position, number * SECTOR);
                long to = Math.min(end, (number + 1) * SECTOR);
                RawMemory.copy(sector, (int) (from % SECTOR), address + from - position, (int) (to - from));
            });
            return count;
        }
    }

    @Override
    public void setSize(long size) throws IOException {
        synchronized (files) {
            checkWritable();
            files.countWrite();
            content.setSize(size);
        }
    }

    @Override
    public void allocate(long size) throws IOException {
        synchronized (files) {
            checkWritable();
            long needed = Math.max(0, size - content.allocated);
            if (files.spend(path, needed) < needed) {
                throw new IOException("No space left on device");
            }
            content.allocated = size;
            setSize(size);
        }
    }

    @Override
    public void sync() throws IOException {
        files.spendSyncLatency();
        synchronized (files) {
            checkWritable();
            files.countWrite();
            if (files.failsSync(path)) {
                content.failSync();
                throw new IOException("simulated fsync failure of " + path);
            }
            content.sync();
        }
    }

    private void checkWritable() throws IOException {
        files.checkAlive(epoch);
        if (!writable) {
            throw new IOException(path + " was opened for reading");
        }
    }

    @Override
    public void close() {}
}
