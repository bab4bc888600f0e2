package io.synap.monitoring.window;

import com.fasterxml.jackson.annotation.JsonValue;
import java.util.Locale;

/** The rollup window lengths. Windows are aligned to the Unix epoch, so days are UTC days. */
enum RollupResolution {
    MINUTE(60_000),
    HOUR(3_600_000),
    DAY(86_400_000);

    final long millis;

    RollupResolution(long millis) {
        this.millis = millis;
    }

    /** Returns the coarsest resolution that evenly divides this duration. */
    static RollupResolution coarsestDividing(long millis) {
        return millis % DAY.millis == 0 ? DAY : millis % HOUR.millis == 0 ? HOUR : MINUTE;
    }

    RollupResolution coarser() {
        return this == MINUTE ? HOUR : DAY;
    }

    RollupResolution finer() {
        return this == DAY ? HOUR : MINUTE;
    }

    long floor(long timeMillis) {
        return Math.floorDiv(timeMillis, millis) * millis;
    }

    long ceiling(long timeMillis) {
        return Math.ceilDiv(timeMillis, millis) * millis;
    }

    RollupSettings.WindowRetention retention(RollupSettings settings) {
        return switch (this) {
            case MINUTE -> settings.minutes();
            case HOUR -> settings.hours();
            case DAY -> settings.days();
        };
    }

    @JsonValue
    String text() {
        return name().toLowerCase(Locale.ROOT);
    }
}
