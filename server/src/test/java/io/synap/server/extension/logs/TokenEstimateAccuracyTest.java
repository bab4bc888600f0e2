package io.synap.server.extension.logs;

import static org.assertj.core.api.Assertions.assertThat;

import io.synap.extension.tokenbudget.LlmTokenEstimator;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Base64;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Random;
import java.util.UUID;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.assertj.core.api.SoftAssertions;
import org.junit.jupiter.api.Test;

/** Compares the estimate with real tokenizers, and prints its ratio to the greater of their counts. */
class TokenEstimateAccuracyTest {
    /** Returns deterministic sample texts by kind, each about {@code chars} characters long. */
    static Map<String, String> texts(int chars) {
        Random random = new Random(1);
        Map<String, Supplier<String>> kinds = new LinkedHashMap<>();
        kinds.put(
                "English",
                () -> "The connection to the database was refused, and the request failed after three tries. ");
        kinds.put("German", () -> "Die Verbindung zur Datenbank wurde zurückgewiesen; Zeitüberschreitung beim Lesen. ");
        kinds.put("Finnish", () -> "Yhteys tietokantaan katkesi, eikä palvelin vastannut pyyntöön ajoissa. ");
        kinds.put("Russian", () -> "Соединение с базой данных отклонено, запрос завершился ошибкой. ");
        kinds.put("Chinese", () -> "数据库连接被拒绝，请求在三次重试后失败。");
        kinds.put("Japanese", () -> "データベースへの接続が拒否されました。");
        kinds.put(
                "stack trace",
                () -> "\tat io.shop.order.OrderService.lambda$place$3(OrderService.java:" + random.nextInt(900)
                        + ")\n");
        kinds.put(
                "JSON",
                () -> "{\"id\":" + random.nextInt() + ",\"level\":\"warn\",\"tags\":[\"a\",\"db\"],\"ok\":false},");
        kinds.put("UUID", () -> new UUID(random.nextLong(), random.nextLong()) + " ");
        kinds.put("hex", () -> Long.toHexString(random.nextLong()));
        kinds.put("base64", () -> {
            byte[] bytes = new byte[30];
            random.nextBytes(bytes);
            return Base64.getEncoder().encodeToString(bytes);
        });
        kinds.put("numbers", () -> random.nextInt(100_000) + " ");
        kinds.put("random small letters", () -> Character.toString('a' + random.nextInt(26)));
        kinds.put("random capitals", () -> Character.toString('A' + random.nextInt(26)));
        kinds.put(
                "invented words",
                () -> "" + "tlrnsm".charAt(random.nextInt(6)) + "aeio".charAt(random.nextInt(4))
                        + (random.nextInt(4) == 0 ? " " : ""));
        kinds.put("random ASCII", () -> Character.toString(random.nextInt(128)));
        kinds.put("punctuation", () -> "" + "\"{}[]:, ._".charAt(random.nextInt(10)));
        kinds.put("random CJK", () -> Character.toString(0x4e00 + random.nextInt(0x5000)));
        kinds.put("emoji", () -> Character.toString(0x1f300 + random.nextInt(0x300)));
        Map<String, String> texts = new LinkedHashMap<>();
        kinds.forEach((kind, pieces) -> {
            StringBuilder text = new StringBuilder();
            while (text.length() < chars) {
                text.append(pieces.get());
            }
            texts.put(kind, text.toString());
        });
        return texts;
    }

    private static void compare(Map<String, String> texts, double ratioMax) {
        SoftAssertions.assertSoftly(softly -> texts.forEach((kind, text) -> {
            double ratio = LlmTokenEstimator.count(text) / (double) ReferenceTokenizers.count(text);
            System.out.printf("tokens, estimate / real: %.2f %s%n", ratio, kind);
            softly.assertThat(ratio).as(kind).isBetween(1.0, ratioMax);
        }));
    }

    @Test
    void estimatedLlmTokenCountIsNotBelowTheCountOfARealTokenizer() {
        compare(texts(2000), 3.5);
    }

    @Test
    void estimatedLlmTokenCountOfLoghubLogsIsCloseToTheCountOfARealTokenizer() throws IOException {
        Map<String, String> texts = new LinkedHashMap<>();
        try (Stream<Path> files = Files.walk(Loghub.folder())) {
            for (Path file : files.filter(each -> each.toString().endsWith(".log"))
                    .sorted()
                    .toList()) {
                try (Stream<String> lines = Files.lines(file, StandardCharsets.ISO_8859_1)) {
                    texts.put(file.getFileName().toString(), lines.limit(100).collect(Collectors.joining("\n")));
                }
            }
        }
        compare(texts, 1.7);
    }

    @Test
    void truncatedTextFitsTheTokenLimitAndStatesHowManyCharactersWereCut() {
        texts(2000).forEach((kind, text) -> {
            String cut = LlmTokenEstimator.truncate(text, 50);
            String start = cut.substring(0, cut.lastIndexOf("[+"));

            assertThat(LlmTokenEstimator.count(cut)).as(kind).isBetween(40, 50);
            assertThat(text).startsWith(start);
            assertThat(cut).endsWith("[+" + (text.length() - start.length()) + " chars]");
            assertThat(StandardCharsets.UTF_8.newEncoder().canEncode(cut)).isTrue();
            assertThat(LlmTokenEstimator.truncate(text, LlmTokenEstimator.count(text)))
                    .isEqualTo(text);
        });
    }
}
