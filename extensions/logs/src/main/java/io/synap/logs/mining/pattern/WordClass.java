package io.synap.logs.mining.pattern;

import java.util.Arrays;
import java.util.Locale;
import java.util.stream.Stream;

/**
 * Classes of English words that have the same role in most logs. Each word matches as listed, capitalized, or in upper
 * case.
 */
enum WordClass {
    /** Antonyms. Two of these at the same position indicate different events, even if they look like values. */
    OPPOSITE("""
        true false yes no on off up down ok error success failure succeeded failed passed begin end start stop started stopped starting
        stopping open close opened closed enable disable enabled disabled add remove added removed read write connected
        disconnected accepted rejected allowed permitted denied allow deny pass block\
        """),
    /** Verbs, states and function words, which are rarely values. */
    EVENT("""
        an the is are was were be been has have had will would can could should must may does did do and or but if so as at by
        for from to in into of out over under with without via before after while when until since than too already still
        again now all any new old next last first only more less this that it its get got set put send sent receive create
        delete update insert load save parse find found lost make made run done complete finish init exit shutdown restart
        connect disconnect accept reject bind listen lock unlock acquire release register unregister flush sync commit abort
        cancel retry skip check verify fetch allocate rename move copy reset resume pause join leave left hit miss login logout
        request response reply input output timeout ready full empty slow busy idle high low min max successful successfully
        available unavailable valid bad written\
        """),
    FAILURE("not cannot unable invalid error errors fail fails failed failure exception reason cause because"),
    /** The next word is often a name. */
    LABEL("""
        user username account role group host hostname node server client peer interface device zone database db schema table
        index column topic queue channel bucket namespace pod container service unit job task project tenant name named
        module plugin package for from via by on in of\
        """),
    /** The value of such a key names the event. */
    TYPE_KEY("event type subtype msg message"),
    /** Capitals after such a verb are the type of a protocol message. */
    TRANSFER("send sending sent receive receiving received"),
    /** Literals and units, which are values at any position. */
    LITERAL("true false null nil none unknown tcp udp ms bytes"),
    SQL("SELECT INSERT UPDATE DELETE CREATE ALTER DROP BEGIN COMMIT ROLLBACK SET WITH");

    @SuppressWarnings("ImmutableEnumChecker") // the array is never modified
    private final int[] wordHashes;

    WordClass(String words) {
        wordHashes = Stream.of(words.split("\\s+"))
                .flatMap(word -> Stream.of(
                        word, word.toUpperCase(Locale.ROOT), Character.toUpperCase(word.charAt(0)) + word.substring(1)))
                .mapToInt(LogMessageTokens::wordHash)
                .sorted()
                .toArray();
    }

    static boolean describesEvent(int token) {
        return EVENT.contains(token) || FAILURE.contains(token) || OPPOSITE.contains(token);
    }

    /** Whether the range is a longer word in -ed or -ing. */
    static boolean isParticiple(String text, int from, int to) {
        return to - from > 5 && (text.startsWith("ed", to - 2) || text.startsWith("ing", to - 3));
    }

    boolean contains(int token) {
        return LogMessageTokens.isWord(token) && Arrays.binarySearch(wordHashes, LogMessageTokens.wordHash(token)) >= 0;
    }
}
