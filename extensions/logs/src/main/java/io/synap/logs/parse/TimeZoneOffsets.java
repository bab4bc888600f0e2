package io.synap.logs.parse;

import java.time.DateTimeException;
import java.time.LocalDateTime;
import java.time.ZoneId;
import java.time.ZoneOffset;

/** The offsets of time zones from UTC, in seconds. */
final class TimeZoneOffsets {
    static final int NONE = Integer.MIN_VALUE;

    /**
     * Zone abbreviations, grouped by their offset in {@link #HOURS}. CST and IST are ambiguous, so they have no offset.
     */
    static final KeywordSet NAMES = new KeywordSet(
            "cst ist, z ut utc gmt wet, cet met mez bst west wat, cest mest mesz eet sast, eest msk eat trt idt, hkt"
                    + " sgt awst pht, jst kst, aest, aedt, nzst, nzdt, brt adt, edt, est cdt, mdt, mst pdt, pst akdt,"
                    + " akst, hst");

    private static final int[] HOURS = {NONE, 0, 1, 2, 3, 8, 9, 10, 11, 12, 13, -3, -4, -5, -6, -7, -8, -9, -10};

    private static final KeywordSet AREAS =
            new KeywordSet("africa america asia atlantic australia etc europe indian pacific");

    private TimeZoneOffsets() {}

    /** @param group a group index in {@link #NAMES} */
    static int ofName(int group) {
        return HOURS[group] == NONE ? NONE : HOURS[group] * 3600;
    }

    /** The end of a name such as Europe/Berlin; the start if there is none. */
    static int regionEnd(String text, int start) {
        int end = CharScanner.lettersEnd(text, start);
        if (CharScanner.at(text, end) != '/' || !AREAS.contains(text, start, end)) {
            return start;
        }
        while ("/_".indexOf(CharScanner.at(text, end)) >= 0) {
            end = CharScanner.lettersEnd(text, end + 1);
        }
        return end;
    }

    /**
     * Returns a region's offset, or {@link #NONE} if the region is unknown. The web console's build substitutes the
     * browser's time zone data for this method.
     */
    static int ofRegion(String region, long localSeconds) {
        try {
            return offsetOf(ZoneId.of(region), localSeconds);
        } catch (DateTimeException e) {
            return NONE;
        }
    }

    /**
     * Returns the zone's offset at a local time. The web console's build substitutes the browser's time zone data for
     * this method.
     */
    static int offsetOf(ZoneId zone, long localSeconds) {
        return zone.getRules()
                .getOffset(LocalDateTime.ofEpochSecond(localSeconds, 0, ZoneOffset.UTC))
                .getTotalSeconds();
    }
}
