package io.synap.console;

import java.io.IOException;
import java.io.InputStream;
import java.time.ZoneId;
import java.util.ArrayList;
import java.util.List;
import org.teavm.jso.JSBody;
import org.teavm.jso.JSFunctor;
import org.teavm.jso.JSObject;
import org.teavm.jso.typedarrays.Int8Array;

/**
 * Browser versions of the methods that TeaVM (the Java-to-JavaScript compiler) lacks, or that are slow in JavaScript.
 * {@link Substitution} redirects the log parser's calls at compile time. It matches by name, so a method here must be
 * renamed together with its original.
 */
public final class Substitutes {
    /** Names the class of the replaced method. The receiver of an instance method becomes the first argument. */
    @interface Of {
        String value();
    }

    /** A time zone of the browser. */
    @JSFunctor
    public interface Zone extends JSObject {
        int offsetSeconds(double localSeconds);
    }

    private static final JSObject DECODER = decoder();

    static Zone zone = localSeconds -> 0;

    private Substitutes() {}

    @Of("io.synap.logs.parse.TimeZoneOffsets")
    static int offsetOf(ZoneId ignored, long localSeconds) {
        return zone.offsetSeconds((double) localSeconds);
    }

    @Of("io.synap.logs.parse.TimeZoneOffsets")
    static int ofRegion(String region, long localSeconds) {
        // The first lookup treats the local time as UTC, and the second corrects that estimate by its offset.
        // Integer.MIN_VALUE means an unknown region.
        int near = offsetAt(region, (double) localSeconds);
        return near == Integer.MIN_VALUE ? near : offsetAt(region, (double) (localSeconds - near));
    }

    @JSBody(
            params = {"region", "seconds"},
            script = "try { var local = new Date(seconds * 1000).toLocaleString('en-US', { timeZone: region });"
                    + " return Date.parse(local + ' UTC') / 1000 - seconds; } catch (unknown) { return -2147483648; }")
    private static native int offsetAt(String region, double seconds);

    /** Skips nothing, so that the caller scans every byte. The original's 64-bit arithmetic is slow in JavaScript. */
    @Of("io.synap.logs.parse.SwarByteSearch")
    static int skipWithout(byte[] bytes, int from, int to, int wanted) {
        return from;
    }

    @Of("io.synap.logs.parse.LogLineReader")
    static String decodeBytes(byte[] bytes, int from, int length) {
        return decode(DECODER, Int8Array.fromJavaArray(bytes), from, length);
    }

    @JSBody(script = "return new TextDecoder('utf-8', { ignoreBOM: true });")
    private static native JSObject decoder();

    @JSBody(
            params = {"decoder", "bytes", "from", "length"},
            script = "return decoder.decode(bytes.subarray(from, from + length));")
    private static native String decode(JSObject decoder, Int8Array bytes, int from, int length);

    /** The parser looks only for characters that are one {@code char}. */
    @Of("java.lang.String")
    static int indexOf(String text, int wanted) {
        return find(text, wanted);
    }

    @JSBody(
            params = {"text", "wanted"},
            script = "return text.indexOf(String.fromCharCode(wanted));")
    private static native int find(String text, int wanted);

    @Of("java.lang.String")
    static int indexOf(String text, int wanted, int from, int to) {
        int found = find(text.substring(from, to), wanted);
        return found < 0 ? found : from + found;
    }

    @Of("java.lang.String")
    static int indexOf(String text, String wanted, int from, int to) {
        int found = text.substring(from, to).indexOf(wanted);
        return found < 0 ? found : from + found;
    }

    /** With {@link #split}, it keeps TeaVM's regular expressions out of the script. */
    @Of("java.lang.String")
    static String replaceAll(String text, String pattern, String replacement) {
        return replace(text, pattern, replacement);
    }

    @JSBody(
            params = {"text", "pattern", "replacement"},
            script = "return text.replace(new RegExp(pattern, 'g'), replacement);")
    private static native String replace(String text, String pattern, String replacement);

    /** The parser has only plain separators, and never the limit 0. */
    @Of("java.lang.String")
    static String[] split(String text, String separator, int limit) {
        List<String> parts = new ArrayList<>();
        int from = 0;
        for (int end = text.indexOf(separator);
                end >= 0 && parts.size() + 1 != limit;
                end = text.indexOf(separator, from)) {
            parts.add(text.substring(from, end));
            from = end + separator.length();
        }
        parts.add(text.substring(from));
        return parts.toArray(new String[0]);
    }

    /** TeaVM's version does not return after it has read {@code length} bytes. */
    @Of("java.io.InputStream")
    static int readNBytes(InputStream in, byte[] into, int offset, int length) throws IOException {
        int done = 0;
        while (done < length) {
            int count = in.read(into, offset + done, length - done);
            if (count < 0) {
                break;
            }
            done += count;
        }
        return done;
    }

    @Of("java.util.HexFormat")
    static boolean isHexDigit(int each) {
        return each < 128 && Character.digit(each, 16) >= 0;
    }
}
