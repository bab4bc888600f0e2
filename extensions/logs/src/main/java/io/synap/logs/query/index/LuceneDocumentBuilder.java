package io.synap.logs.query.index;

import com.fasterxml.jackson.databind.JsonNode;
import io.synap.extension.command.ListQuerySchema;
import io.synap.extension.text.SnakeCaseJson;
import io.synap.logs.query.records.LogRecordQuery;
import io.synap.logs.query.records.LogRecordQuery.Found;
import io.synap.logs.store.LogRecord;
import io.synap.logs.store.LokiStreamLabels;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import org.apache.lucene.analysis.TokenStream;
import org.apache.lucene.analysis.tokenattributes.BytesTermAttribute;
import org.apache.lucene.analysis.tokenattributes.PositionIncrementAttribute;
import org.apache.lucene.document.Field;
import org.apache.lucene.document.FieldType;
import org.apache.lucene.document.NumericDocValuesField;
import org.apache.lucene.index.IndexOptions;
import org.apache.lucene.index.IndexableField;
import org.apache.lucene.util.BytesRef;
import org.apache.lucene.util.BytesRefBuilder;

/**
 * Builds a record's Lucene document. No text is stored: {@link #POSITION} locates the record in its room. Confined to
 * one thread.
 *
 * <p>A {@link #KEYS} term is a field name, a NUL and the value. An empty value means that the real value is not
 * indexed, so a search must read the record.
 */
final class LuceneDocumentBuilder {
    /** The index format version. Changing it triggers a rebuild. */
    static final String FORMAT = "4";

    static final String WORDS = "words";
    static final String KEYS = "keys";
    static final String TIME = "time";
    static final String BYTES = "bytes";
    /**
     * The record's position: the event offset times {@link #POSITIONS_PER_EVENT}, plus the record's index in the event.
     */
    static final String POSITION = "place";

    static final int POSITIONS_PER_EVENT = 512;

    // Reserved names in KEYS, in addition to the record field names.
    static final String PROJECT = "project";
    static final String STREAM = "stream";
    /** Marks a document that has a truncated word. */
    static final String LONG_WORD = "long";
    /** Marks a document that has unindexed attributes. */
    static final String MORE_ATTRIBUTES = "more";

    /** The fields of records whose values are indexed, beside the attributes. */
    static final List<String> FIELDS =
            List.of("source", "level", "logger", "thread", "trace_id", "span_id", "pattern_id", "format");

    private static final int VALUE_CHARS_MAX = 256;
    private static final int ATTRIBUTES_MAX = 64;
    /** Lucene's limit for a term is 32,766. */
    private static final int STREAM_BYTES_MAX = 32_000;

    private final WordTerms words = new WordTerms();
    private final KeyTerms keys = new KeyTerms();
    private final Field time = NumericDocValuesField.indexedField(TIME, 0);
    private final Field position = NumericDocValuesField.indexedField(POSITION, 0);
    private final Field bytes = new NumericDocValuesField(BYTES, 0);
    /** The words field comes first, because tokenizing it can add the {@link #LONG_WORD} key. */
    private final List<IndexableField> document = List.of(
            new Field(WORDS, words, type(IndexOptions.DOCS_AND_FREQS_AND_POSITIONS)),
            new Field(KEYS, keys, type(IndexOptions.DOCS)),
            time,
            position,
            bytes);

    private Map<String, String> labels = Map.of();
    private String stream = "{}";

    private static FieldType type(IndexOptions options) {
        FieldType type = new FieldType();
        type.setIndexOptions(options);
        type.setOmitNorms(true);
        type.freeze();
        return type;
    }

    static BytesRef key(String name, String value) {
        return new BytesRef(name + '\0' + value);
    }

    static boolean isIndexed(String field) {
        return FIELDS.contains(field)
                || (field.startsWith(ListQuerySchema.ATTRIBUTE_PREFIX)
                        && !field.equals(ListQuerySchema.ATTRIBUTE_PREFIX + LogRecord.TEMPLATE_ATTRIBUTE));
    }

    /** Builds the document, which is reused by the next call. */
    List<IndexableField> of(Found record, long offset) {
        time.setLongValue(record.timeNanos());
        position.setLongValue(offset * POSITIONS_PER_EVENT + record.index());
        bytes.setLongValue(bytesOf(record));
        words.texts = IndexTokenizer.textsOf(record.entry());
        keys.count = 0;
        keys.add("", PROJECT, record.project());
        Map<String, String> recordLabels = record.labels();
        if (!recordLabels.equals(labels)) {
            labels = recordLabels;
            stream = streamOf(recordLabels);
        }
        keys.add("", STREAM, stream);
        for (String field : FIELDS) {
            addValue("", field, LogRecordQuery.FIELDS.textOf(field, record));
        }
        int attributes = 0;
        for (Map.Entry<String, String> each : record.entry().fields().entrySet()) {
            String name = each.getKey();
            if (++attributes > ATTRIBUTES_MAX || name.length() > VALUE_CHARS_MAX || name.indexOf('\0') >= 0) {
                keys.add("", MORE_ATTRIBUTES, "");
            } else {
                addValue(ListQuerySchema.ATTRIBUTE_PREFIX, name, each.getValue());
            }
        }
        return document;
    }

    private void addValue(String prefix, String name, String value) {
        if (!value.isEmpty()) {
            keys.add(prefix, name, value.length() > VALUE_CHARS_MAX ? "" : value);
        }
    }

    static long bytesOf(Found record) {
        return record.entry().body().getBytes(StandardCharsets.UTF_8).length;
    }

    /** Encodes a record's labels, which identify its Loki-style stream, as the JSON value of {@link #STREAM}. */
    static String streamOf(Map<String, String> labels) {
        byte[] json = SnakeCaseJson.write(labels);
        return json.length > STREAM_BYTES_MAX
                ? streamOf(Map.of(LokiStreamLabels.SERVICE, "labels_too_long"))
                : new String(json, StandardCharsets.UTF_8);
    }

    static SortedMap<String, String> labelsOf(String stream) {
        SortedMap<String, String> labels = new TreeMap<>();
        SnakeCaseJson.read(stream.getBytes(StandardCharsets.UTF_8), JsonNode.class)
                .forEachEntry((name, value) -> labels.put(name, value.asText()));
        return Collections.unmodifiableSortedMap(labels);
    }

    private final class WordTerms extends TokenStream {
        private final BytesTermAttribute term = addAttribute(BytesTermAttribute.class);
        private final PositionIncrementAttribute positionIncrement = addAttribute(PositionIncrementAttribute.class);
        private final BytesRefBuilder word = new BytesRefBuilder();
        private final IndexTokenizer tokenizer = new IndexTokenizer();
        private List<String> texts = List.of();
        private int next;

        @Override
        public void reset() {
            tokenizer.start(texts.getFirst());
            next = 1;
        }

        @Override
        public boolean incrementToken() {
            positionIncrement.setPositionIncrement(1);
            while (!tokenizer.next()) {
                if (next == texts.size()) {
                    return false;
                }
                tokenizer.start(texts.get(next++));
                // Leave a position gap, so that a phrase cannot span two texts.
                positionIncrement.setPositionIncrement(2);
            }
            tokenizer.copyTo(word);
            term.setBytesRef(word.get());
            if (tokenizer.isTruncated()) {
                keys.add("", LONG_WORD, "");
            }
            return true;
        }
    }

    private static final class KeyTerms extends TokenStream {
        private final BytesTermAttribute term = addAttribute(BytesTermAttribute.class);
        private final PositionIncrementAttribute positionIncrement = addAttribute(PositionIncrementAttribute.class);
        private final List<Key> cachedKeys = new ArrayList<>();
        private int count;
        private int next;

        /** A cached encoded term. Consecutive records usually have the same key at the same index. */
        private record Key(String prefix, String name, String value, BytesRef term) {}

        void add(String prefix, String name, String value) {
            if (count == cachedKeys.size()) {
                cachedKeys.add(new Key(prefix, name, value, key(prefix + name, value)));
            } else {
                Key cached = cachedKeys.get(count);
                boolean isSame = cached.name().equals(name)
                        && cached.value().equals(value)
                        && cached.prefix().equals(prefix);
                if (!isSame) {
                    cachedKeys.set(count, new Key(prefix, name, value, key(prefix + name, value)));
                }
            }
            count++;
        }

        @Override
        public void reset() {
            next = 0;
        }

        @Override
        public boolean incrementToken() {
            if (next == count) {
                return false;
            }
            positionIncrement.setPositionIncrement(1);
            term.setBytesRef(cachedKeys.get(next++).term());
            return true;
        }
    }
}
