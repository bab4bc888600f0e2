package io.synap.server.cli.folder;

import io.synap.cli.output.ProgressBar;
import io.synap.cli.redis.RespImportSession;
import io.synap.engine.Shard;
import io.synap.engine.kv.CollectionCursor;
import io.synap.engine.kv.KeyValueEntry;
import io.synap.protocol.memory.RawMemory;
import io.synap.protocol.oplog.EncodedOperation;
import io.synap.protocol.rdb.RdbValueElement;
import io.synap.server.core.value.NativeByteString;
import io.synap.server.data.dump.KeyDumpSerializer;
import java.util.function.Consumer;

/** Copies the selected strings and collections of a folder. Confined to one run. */
final class FolderKeyImporter {
    /** A time before all deadlines. The importer therefore also gets the expired keys and fields, and counts them. */
    private static final long BEFORE_ALL_DEADLINES = 0;

    private final LoadedFolder folder;
    private final RespImportSession session;
    private final NamePatterns patterns;
    private final NativeByteString scratch = new NativeByteString();

    FolderKeyImporter(LoadedFolder folder, RespImportSession session, NamePatterns patterns) {
        this.folder = folder;
        this.session = session;
        this.patterns = patterns;
    }

    /** Copies one database after another, because each change of the database ends a pipelined batch. */
    void copyAll(ProgressBar progress) {
        for (int database = 0; database < EncodedOperation.DATABASES; database++) {
            int number = database;
            if (folder.engine().keyCount(number) > 0) {
                folder.forEachShard(shard -> copyShard(shard, number, progress));
            }
        }
    }

    private void copyShard(Shard shard, int database, ProgressBar progress) {
        shard.selectDatabase(database);
        long cursor = 0;
        do {
            cursor = shard.scanner().scanDistinct(cursor, BEFORE_ALL_DEADLINES, entry -> {
                byte[] name = RawMemory.toArray(KeyValueEntry.key(entry), KeyValueEntry.keyLength(entry));
                if (patterns.selects(name)) {
                    long deadline = KeyValueEntry.hasDeadline(entry) ? KeyValueEntry.deadline(entry) : 0;
                    session.importKey(database, name, folder.toWall(deadline), sink -> emitValue(shard, entry, sink));
                }
                progress.advance(1);
            });
        } while (cursor != 0);
    }

    private void emitValue(Shard shard, long entry, Consumer<RdbValueElement> sink) {
        if (KeyValueEntry.isString(entry)) {
            int length = KeyValueEntry.valueLength(entry);
            long copy = scratch.reserve(length);
            KeyValueEntry.copyValue(entry, 0, length, copy);
            sink.accept(new RdbValueElement.Text(RawMemory.toArray(copy, length)));
            return;
        }
        try (CollectionCursor items = new CollectionCursor().open(shard, entry, BEFORE_ALL_DEADLINES)) {
            for (boolean hasItem = items.seek(0); hasItem; hasItem = items.next()) {
                sink.accept(KeyDumpSerializer.currentElement(items, folder::toWall));
            }
        }
    }
}
