package io.synap.embeddings;

import ai.onnxruntime.OrtEnvironment;
import ai.onnxruntime.OrtException;
import ai.onnxruntime.OrtLoggingLevel;
import java.io.IOException;
import java.lang.reflect.Field;
import java.lang.reflect.Method;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.stream.Stream;

/**
 * Loads ONNX Runtime so that it fits the way in which the server stops. The library has no public means for that, so this class
 * depends on its version. Stateless.
 */
final class OnnxRuntimeLoader {
    private OnnxRuntimeLoader() {}

    static OrtEnvironment load() throws IOException, OrtException, ReflectiveOperationException {
        OrtEnvironment environment = OrtEnvironment.getEnvironment();
        environment.setTelemetry(false);

        // Its shutdown hook releases the environment while the server still answers. A second reference keeps it alive.
        Method reference = OrtEnvironment.class.getDeclaredMethod("createHandle", long.class, int.class, String.class);
        reference.setAccessible(true);
        reference.invoke(null, field("ortApiHandle"), OrtLoggingLevel.ORT_LOGGING_LEVEL_WARNING.getValue(), "synap");

        // It would delete its 16 MB of unpacked files at the exit, but the server ends with a halt.
        if (Files.exists(unpackedFolder())) {
            try (Stream<Path> files = Files.walk(unpackedFolder())) {
                for (Path file : files.sorted(Comparator.reverseOrder()).toList()) {
                    Files.delete(file);
                }
            }
        }
        return environment;
    }

    static Path unpackedFolder() throws ReflectiveOperationException {
        return (Path) field("tempDirectory");
    }

    private static Object field(String name) throws ReflectiveOperationException {
        Field field = Class.forName("ai.onnxruntime.OnnxRuntime").getDeclaredField(name);
        field.setAccessible(true);
        return field.get(null);
    }
}
