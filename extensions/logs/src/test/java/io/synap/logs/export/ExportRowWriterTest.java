package io.synap.logs.export;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.JsonNode;
import io.synap.extension.text.SnakeCaseJson;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Random;
import org.junit.jupiter.api.Test;

class ExportRowWriterTest {
    private static final CsvRowWriter.Dialect COMMA = new CsvRowWriter.Dialect(',', false, false);
    private static final CsvRowWriter.Dialect SEMICOLON = new CsvRowWriter.Dialect(';', false, false);

    private static String csv(CsvRowWriter.Dialect dialect, ExportTableSchema.Column column, Object value)
            throws IOException {
        ByteArrayOutputStream out = new ByteArrayOutputStream();
        CsvRowWriter csv = new CsvRowWriter(out, List.of(column), dialect);
        csv.add(ExportRow.of(SnakeCaseJson.MAPPER.valueToTree(Map.of("v", value))));
        csv.end(1, 0);
        return out.toString(StandardCharsets.UTF_8);
    }

    private static String cell(CsvRowWriter.Dialect dialect, Object value) throws IOException {
        String file = csv(dialect, ExportTableSchema.Column.named("v"), value);
        assertThat(file).endsWith("\r\n");
        return file.substring(file.indexOf('\n') + 1, file.length() - 2);
    }

    @Test
    void csvCellsAreQuotedPerRfc4180() throws IOException {
        assertThat(cell(COMMA, "größe 😀")).isEqualTo("größe 😀");
        assertThat(cell(COMMA, "a,b")).isEqualTo("\"a,b\"");
        assertThat(cell(COMMA, "say \"no\"")).isEqualTo("\"say \"\"no\"\"\"");
        assertThat(cell(COMMA, "a\r\n\tat b")).isEqualTo("\"a\r\n\tat b\"");
        assertThat(cell(COMMA, "a\0b")).isEqualTo("a\uFFFDb");
        assertThat(cell(COMMA, "")).isEqualTo("\"\"");
    }

    @Test
    void specialCharacterAtAnyPositionTriggersQuoting() throws IOException {
        for (int before = 0; before < 20; before++) {
            for (int after = 0; after < 10; after++) {
                String text = "a".repeat(before) + "%s" + "b".repeat(after);
                for (Map.Entry<String, String> each :
                        Map.of("\"", "\"\"", ",", ",", ";", ";", "\n", "\n").entrySet()) {
                    assertThat(cell(COMMA, text.formatted(each.getKey())))
                            .isEqualTo('"' + text.formatted(each.getValue()) + '"');
                }
            }
        }
    }

    @Test
    void wideRowIsWrittenInBoundedChunks() throws IOException {
        String text = "ä\"".repeat(30_000);
        List<Integer> pieces = new ArrayList<>();
        ByteArrayOutputStream out = new ByteArrayOutputStream() {
            @Override
            public synchronized void write(byte[] bytes, int from, int length) {
                pieces.add(length);
                super.write(bytes, from, length);
            }
        };
        CsvRowWriter csv = new CsvRowWriter(out, Collections.nCopies(3, ExportTableSchema.Column.named("v")), COMMA);
        csv.add(ExportRow.of(SnakeCaseJson.MAPPER.createObjectNode().put("v", text)));
        csv.end(1, 0);

        String cell = '"' + text.replace("\"", "\"\"") + '"';
        assertThat(out.toString(StandardCharsets.UTF_8))
                .isEqualTo("v,v,v\r\n" + String.join(",", cell, cell, cell) + "\r\n");
        assertThat(pieces).allMatch(bytes -> bytes < 100_000);
    }

    @Test
    void formulaPrefixesAreEscapedAgainstCsvInjection() throws IOException {
        for (String formula : List.of(
                "=1+1",
                "+A1",
                "-1+2",
                "@SUM(A1)",
                "  =1",
                "\u00a0=1",
                "\u3000=1",
                "\u200b=1",
                "\uFF1D1",
                "\uFF0B1",
                "\uFF0D1",
                "\uFF20A",
                "-1e")) {
            assertThat(cell(COMMA, formula)).isEqualTo("'" + formula);
        }
        assertThat(cell(COMMA, "\ta")).isEqualTo("\"'\ta\"");
        assertThat(cell(COMMA, "\ra")).isEqualTo("\"'\ra\"");
        assertThat(csv(COMMA, new ExportTableSchema.Column("=a;=b", "v", "", false), 1))
                .isEqualTo("\"'=a;'=b\"\r\n1\r\n");
    }

    @Test
    void formulaIsEscapedEvenIfItStartsAfterACommaOrSemicolonInsideACell() throws IOException {
        assertThat(cell(COMMA, "a; =1;-5;b\n@c,=d")).isEqualTo("\"a; '=1;-5;b\n'@c,=d\"");
        assertThat(cell(SEMICOLON, "a,=1;=b")).isEqualTo("\"a,'=1;=b\"");
    }

    @Test
    void randomTextNeverYieldsAnUnescapedFormula() throws IOException {
        long seed = Long.getLong("synap.seed", System.nanoTime());
        Random random = new Random(seed);
        for (int i = 0; i < 3000; i++) {
            StringBuilder text = new StringBuilder();
            random.ints(8, 0, 11).forEach(index -> text.append("=-@;,\n\r\t \"a".charAt(index)));
            assertThat(cell(COMMA, text.toString()).split("[;\r\n]", -1))
                    .as("seed %d", seed)
                    .noneMatch(part -> part.matches("[\\s\"]*[-=@].*"));
        }
    }

    @Test
    void signedNumbersAreNotEscapedAsFormulas() throws IOException {
        for (String number : List.of("-5", "+7", "-0.25", "-1.5e-3")) {
            assertThat(cell(COMMA, number)).isEqualTo(number);
        }
        assertThat(cell(COMMA, -12)).isEqualTo("-12");
        assertThat(cell(COMMA, 1.25e7)).isEqualTo("12500000");
        assertThat(cell(COMMA, -0.5)).isEqualTo("-0.5");
        assertThat(cell(SEMICOLON, -0.5)).isEqualTo("-0,5");
    }

    @Test
    void timestampsAreWrittenAsIso8601WithMillisecondsEvenBefore1970() throws IOException {
        ExportTableSchema.Column time = new ExportTableSchema.Column("time", "v", "", true);
        assertThat(csv(COMMA, time, 1_772_359_200_007L)).contains("2026-03-01T10:00:00.007Z");
        assertThat(csv(COMMA, time, -1L)).contains("1969-12-31T23:59:59.999Z");
    }

    @Test
    void onlyExcelDialectTruncatesLongCells() throws IOException {
        String text = "a".repeat(40_000);
        assertThat(cell(COMMA, text)).isEqualTo(text);
        assertThat(cell(new CsvRowWriter.Dialect(',', true, true), text))
                .hasSize(32_767)
                .endsWith(" [cut]");
    }

    @Test
    void failedExportIsLeftAsInvalidJsonSoItCannotBeMistakenForComplete() throws IOException {
        for (boolean isDocument : List.of(true, false)) {
            ByteArrayOutputStream out = new ByteArrayOutputStream();
            ExportRowWriter rows = new JsonRowWriter(out, isDocument);
            rows.add(ExportRow.of(SnakeCaseJson.MAPPER.createObjectNode().put("a", 1)));
            rows.fail("THIS EXPORT IS INCOMPLETE");
            assertThat(out.toString(StandardCharsets.UTF_8)).endsWith("{\"a\":1}\nTHIS EXPORT IS INCOMPLETE");
            assertThatThrownBy(() -> SnakeCaseJson.MAPPER
                            .readerFor(JsonNode.class)
                            .readValues(out.toByteArray())
                            .readAll())
                    .isInstanceOf(JsonProcessingException.class);
        }
    }
}
