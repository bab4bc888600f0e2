package io.synap.server.cluster.erasure;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import io.airlift.compress.v3.MalformedInputException;
import io.airlift.compress.v3.zstd.ZstdDecompressor;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.Collection;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Stream;
import net.jpountz.lz4.LZ4Factory;
import org.apache.lucene.index.DirectoryReader;
import org.apache.lucene.index.FieldInfos;
import org.apache.lucene.index.MultiTerms;
import org.apache.lucene.index.Term;
import org.apache.lucene.index.TermsEnum;
import org.apache.lucene.store.Directory;
import org.apache.lucene.store.FSDirectory;
import org.apache.lucene.util.BytesRef;

/** Searches the files of a data directory, also inside history files, zstd frames and the search index. Stateless. */
final class StoredText {
    private static final String ZSTD_MAGIC = new String(new byte[] {0x28, (byte) 0xb5, 0x2f, (byte) 0xfd}, ISO_8859_1);
    private static final int HISTORY_BLOCK_BYTES = 64 << 10;
    private static final int ZSTD_CONTENT_BYTES_MAX = 2 << 20;

    private StoredText() {}

    /** Returns {@code WORD in PATH} for each file that has one of the words. */
    static Set<String> find(Path directory, Collection<String> words) throws IOException {
        Set<String> hits = new TreeSet<>();
        search(directory, directory, words, hits);
        return hits;
    }

    private static void search(Path root, Path path, Collection<String> words, Set<String> hits) throws IOException {
        try {
            String text = Files.isDirectory(path) ? indexedTerms(path) : decode(Files.readAllBytes(path));
            words.stream().filter(text::contains).forEach(word -> hits.add(word + " in " + root.relativize(path)));
            if (Files.isDirectory(path)) {
                try (Stream<Path> entries = Files.list(path)) {
                    for (Path entry : entries.toList()) {
                        search(root, entry, words, hits);
                    }
                }
            }
        } catch (NoSuchFileException e) {
            // A running server has renamed or deleted the file.
            if (path.equals(root)) {
                throw e;
            }
        }
    }

    private static String decode(byte[] file) {
        int end = file.length;
        // Log segments are preallocated with zeros.
        while (end > 0 && file[end - 1] == 0) {
            end--;
        }
        String raw = new String(file, 0, end, ISO_8859_1);
        String text = raw.startsWith("SYNAPRUN") ? historyContent(file) : raw;
        return text + zstdContents(text);
    }

    private static String historyContent(byte[] file) {
        ByteBuffer header = ByteBuffer.wrap(file).order(ByteOrder.LITTLE_ENDIAN);
        int length = header.getInt(12);
        int blocks = Math.ceilDiv(length, HISTORY_BLOCK_BYTES);
        int position = 32 + 8 * blocks + Integer.BYTES;
        StringBuilder content = new StringBuilder();
        for (int block = 0; block < blocks; block++) {
            int storedBytes = header.getInt(32 + 8 * block);
            int plainBytes = Math.min(HISTORY_BLOCK_BYTES, length - block * HISTORY_BLOCK_BYTES);
            byte[] stored = Arrays.copyOfRange(file, position, position + storedBytes);
            content.append(new String(
                    storedBytes < plainBytes
                            ? LZ4Factory.safeInstance().safeDecompressor().decompress(stored, plainBytes)
                            : stored,
                    ISO_8859_1));
            position += storedBytes;
        }
        return content.toString();
    }

    /** In a batch of log records, the length of a frame precedes it as a varint of one or two bytes. */
    private static String zstdContents(String text) {
        StringBuilder contents = new StringBuilder();
        for (int at = text.indexOf(ZSTD_MAGIC, 2); at >= 0; at = text.indexOf(ZSTD_MAGIC, at + 1)) {
            int last = text.charAt(at - 1);
            for (int length : new int[] {last, (last << 7) | (text.charAt(at - 2) & 0x7f)}) {
                contents.append(decompressOrEmpty(text.substring(at, Math.min(text.length(), at + length))));
            }
        }
        return contents.toString();
    }

    private static String decompressOrEmpty(String candidate) {
        byte[] frame = candidate.getBytes(ISO_8859_1);
        byte[] plain = new byte[ZSTD_CONTENT_BYTES_MAX];
        try {
            int length = ZstdDecompressor.create().decompress(frame, 0, frame.length, plain, 0, plain.length);
            return new String(plain, 0, length, ISO_8859_1);
        } catch (MalformedInputException | IllegalArgumentException e) {
            return "";
        }
    }

    /** Returns the terms of a Lucene index, which include those of deleted documents; none for another folder. */
    private static String indexedTerms(Path folder) throws IOException {
        StringBuilder all = new StringBuilder();
        if (!String.valueOf(folder.getParent()).endsWith("log-index")) {
            return "";
        }
        try (Directory directory = FSDirectory.open(folder);
                DirectoryReader reader = DirectoryReader.open(directory)) {
            for (String field : FieldInfos.getIndexedFields(reader)) {
                TermsEnum terms = Objects.requireNonNull(MultiTerms.getTerms(reader, field))
                        .iterator();
                for (BytesRef term = terms.next(); term != null; term = terms.next()) {
                    all.append(Term.toString(term)).append('\n');
                }
            }
        }
        return all.toString();
    }
}
