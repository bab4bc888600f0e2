package io.synap.embeddings;

import com.fasterxml.jackson.databind.ObjectMapper;
import java.io.IOException;
import java.io.InputStream;
import java.text.Normalizer;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.Iterator;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;

/**
 * BERT's uncased WordPiece tokenizer, which splits words by greedy longest match against the vocabulary. It avoids the
 * usual library, which extracts native code into the home directory. Immutable.
 */
final class WordPieceTokenizer {
    /** The sequence length that the model was trained with. */
    static final int TOKENS_MAX = 128;

    private static final int WORD_CHARS_MAX = 100;
    private static final Pattern ACCENT = Pattern.compile("\\p{Mn}");
    private static final Pattern WORD = Pattern.compile("[\\p{L}\\p{N}&&[^\\p{IsHan}]]+|\\S");

    private final Map<String, Integer> ids = new HashMap<>();

    /** @param tokenizer a Hugging Face tokenizer JSON file */
    WordPieceTokenizer(InputStream tokenizer) throws IOException {
        new ObjectMapper()
                .readTree(tokenizer)
                .at("/model/vocab")
                .forEachEntry((piece, id) -> ids.put(piece, id.intValue()));
    }

    /** Returns the token ids of [CLS], the possibly truncated text, and [SEP]. */
    long[] encode(String text) {
        String normalized = ACCENT.matcher(Normalizer.normalize(text.toLowerCase(Locale.ROOT), Normalizer.Form.NFD))
                .replaceAll("");
        List<String> pieces = new ArrayList<>(List.of("[CLS]"));
        for (Iterator<MatchResult> words = WORD.matcher(normalized).results().iterator();
                words.hasNext() && pieces.size() < TOKENS_MAX; ) {
            pieces.addAll(splitWord(words.next().group()));
        }
        pieces.subList(Math.min(pieces.size(), TOKENS_MAX - 1), pieces.size()).clear();
        pieces.add("[SEP]");
        return pieces.stream()
                .mapToLong(each -> Objects.requireNonNull(ids.get(each)))
                .toArray();
    }

    private List<String> splitWord(String word) {
        List<String> pieces = new ArrayList<>();
        for (int start = 0; start < word.length(); ) {
            String continuationPrefix = start == 0 ? "" : "##";
            int end = word.length() > WORD_CHARS_MAX ? start : word.length();
            while (end > start && !ids.containsKey(continuationPrefix + word.substring(start, end))) {
                end--;
            }
            if (end == start) {
                return List.of("[UNK]");
            }
            pieces.add(continuationPrefix + word.substring(start, end));
            start = end;
        }
        return pieces;
    }
}
