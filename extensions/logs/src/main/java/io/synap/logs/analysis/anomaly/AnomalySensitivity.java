package io.synap.logs.analysis.anomaly;

import io.synap.extension.command.ExtensionRequest;
import io.synap.extension.text.LowerCaseEnum;

/** The detection thresholds. */
public enum AnomalySensitivity implements LowerCaseEnum {
    LOW(/* falsePositivesMax= */ 0.0001, /* rareShareMax= */ 0.002, /* rareCountMax= */ 2),
    MEDIUM(/* falsePositivesMax= */ 0.05, /* rareShareMax= */ 0.01, /* rareCountMax= */ 5),
    HIGH(/* falsePositivesMax= */ 2, /* rareShareMax= */ 0.05, /* rareCountMax= */ 50);

    /** The false positives allowed across all tests of one kind. */
    final double falsePositivesMax;
    /** The highest relative frequency that counts as rare. */
    final double rareShareMax;
    /** The highest number of occurrences that counts as rare. */
    final int rareCountMax;

    AnomalySensitivity(double falsePositivesMax, double rareShareMax, int rareCountMax) {
        this.falsePositivesMax = falsePositivesMax;
        this.rareShareMax = rareShareMax;
        this.rareCountMax = rareCountMax;
    }

    /** @throws io.synap.protocol.error.SynapException INVALID_ARGUMENT */
    public static AnomalySensitivity of(String text) {
        return LowerCaseEnum.find(values(), text)
                .orElseThrow(() -> ExtensionRequest.invalid("sensitivity must be low, medium or high"));
    }

    /** Returns the significance threshold as natural log odds, Bonferroni-corrected for this number of tests. */
    public double logOdds(double tests) {
        return Math.log(Math.max(100, tests) / falsePositivesMax);
    }

    /** Returns the {@link #logOdds} threshold in standard deviations. */
    double deviations(double tests) {
        return Math.sqrt(2 * logOdds(tests));
    }
}
