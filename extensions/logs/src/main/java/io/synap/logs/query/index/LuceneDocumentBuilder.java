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
 * Builds a record's Lucene document. It has no stored text: {@link #PLACE} leads to the record in its room. Confined to
 * one thread.
 *
 * <p>A term of {@link #KEYS} is the name of a field, a zero and the value. A term without a value says that the record has one
 * which is not indexed, so that a search must read the record.
 */
final class LuceneDocumentBuilder {
    /** Another number makes the server rebuild its index. */
    static final String FORMAT = "4";

    static final String WORDS = "words";
    static final String KEYS = "keys";
    static final String TIME = "time";
    static final String BYTES = "bytes";
    /** The offset of the event times {@link #PLACES}, and the index in it. */
    static final String PLACE = "place";

    static final int PLACES = 512;

    // Names in KEYS, beside those of the fields.
    static final String PROJECT = "project";
    static final String STREAM = "stream";
    /** It has a word that is cut. */
    static final String LONG_WORD = "long";
    /** It has attributes whose names are not indexed. */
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
    private final Field place = NumericDocValuesField.indexedField(PLACE, 0);
    private final Field bytes = new NumericDocValuesField(BYTES, 0);
    /** The words come first, because they tell whether one is cut. */
    private final List<IndexableField> document = List.of(
            new Field(WORDS, words, type(IndexOptions.DOCS_AND_FREQS_AND_POSITIONS)),
            new Field(KEYS, keys, type(IndexOptions.DOCS)),
            time,
            place,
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
                || (field.startsWith(ListQuerySchema.ATTRIBUTES)
                        && !field.equals(ListQuerySchema.ATTRIBUTES + LogRecord.TEMPLATE));
    }

    /** Valid until the next call. */
    List<IndexableField> of(Found record, long offset) {
        time.setLongValue(record.timeNanos());
        place.setLongValue(offset * PLACES + record.index());
        bytes.setLongValue(bytesOf(record));
        words.texts = IndexTokenizer.textsOf(record.entry());
        keys.count = 0;
        keys.add("", PROJECT, record.project());
        Map<String, String> next = record.labels();
        if (!next.equals(labels)) {
            labels = next;
            stream = streamOf(next);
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
                addValue(ListQuerySchema.ATTRIBUTES, name, each.getValue());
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

    /** The value of {@link #STREAM}. */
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
        private final PositionIncrementAttribute step = addAttribute(PositionIncrementAttribute.class);
        private final BytesRefBuilder word = new BytesRefBuilder();
        private final IndexTokenizer reader = new IndexTokenizer();
        private List<String> texts = List.of();
        private int next;

        @Override
        public void reset() {
            reader.start(texts.getFirst());
            next = 1;
        }

        @Override
        public boolean incrementToken() {
            step.setPositionIncrement(1);
            while (!reader.next()) {
                if (next == texts.size()) {
                    return false;
                }
                reader.start(texts.get(next++));
                // No phrase leads from one text into the next.
                step.setPositionIncrement(2);
            }
            reader.copyTo(word);
            term.setBytesRef(word.get());
            if (reader.isCut()) {
                keys.add("", LONG_WORD, "");
            }
            return true;
        }
    }

    private static final class KeyTerms extends TokenStream {
        private final BytesTermAttribute term = addAttribute(BytesTermAttribute.class);
        private final PositionIncrementAttribute step = addAttribute(PositionIncrementAttribute.class);
        private final List<Key> all = new ArrayList<>();
        private int count;
        private int next;

        /** The record before mostly has the same one at the same place, and then it is not encoded again. */
        private record Key(String prefix, String name, String value, BytesRef term) {}

        void add(String prefix, String name, String value) {
            if (count == all.size()) {
                all.add(new Key(prefix, name, value, key(prefix + name, value)));
            } else {
                Key known = all.get(count);
                boolean isSame = known.name().equals(name)
                        && known.value().equals(value)
                        && known.prefix().equals(prefix);
                if (!isSame) {
                    all.set(count, new Key(prefix, name, value, key(prefix + name, value)));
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
            step.setPositionIncrement(1);
            term.setBytesRef(all.get(next++).term());
            return true;
        }
    }
}
