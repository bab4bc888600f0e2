package io.synap.logs.analysis.report;

import io.synap.protocol.error.ErrorCode;
import io.synap.protocol.error.SynapException;
import java.util.HexFormat;
import java.util.UUID;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * An analysis id, such as {@code shop-17-9f3ac2d1}. It encodes the storage position, so no index is needed. Immutable.
 *
 * @param offset a lower bound for the offset of the analysis' event in the project's analysis room
 */
public record AnalysisId(String project, long offset, String text) {
    private static final Pattern FORM = Pattern.compile("([A-Za-z0-9][A-Za-z0-9._-]{0,63})-(\\d{1,18})-[0-9a-f]{8}");

    /** The random suffix distinguishes concurrent analyses, and those of an earlier project with the same id. */
    static AnalysisId create(String project, long offset) {
        String random = HexFormat.of().toHexDigits((int) UUID.randomUUID().getLeastSignificantBits());
        return new AnalysisId(project, offset, project + "-" + offset + "-" + random);
    }

    /** @throws SynapException ANALYSIS_NOT_FOUND */
    public static AnalysisId parse(String text) {
        Matcher parts = FORM.matcher(text);
        if (!parts.matches()) {
            throw notFound(text);
        }
        return new AnalysisId(parts.group(1), Long.parseLong(parts.group(2)), text);
    }

    /** @throws SynapException ANALYSIS_NOT_FOUND, also if it is the id of another project's analysis */
    public static AnalysisId parse(String text, String project) {
        AnalysisId id = parse(text);
        if (!id.project().equals(project)) {
            throw notFound(text);
        }
        return id;
    }

    static SynapException notFound(String text) {
        return new SynapException(
                ErrorCode.ANALYSIS_NOT_FOUND,
                "no analysis has the id '" + text.substring(0, Math.min(text.length(), 100)) + "'");
    }
}
