package io.synap.logs.query.semantic;

import io.synap.analysis.meaning.Encoder;
import java.io.IOException;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Enumeration;
import java.util.List;
import java.util.ServiceConfigurationError;
import java.util.ServiceLoader;
import org.slf4j.LoggerFactory;

/** Loads a node's encoder. Stateless. */
final class EmbeddingEncoderLoader {
    private EmbeddingEncoderLoader() {}

    /**
     * The encoder that the jars of a folder provide. They have a class loader of their own, so the server's class path and its
     * start-up cache stay as they are.
     *
     * @param folder empty for the built-in encoder, which also replaces one that cannot be loaded
     */
    static Encoder load(String folder) {
        if (folder.isEmpty()) {
            return new LexicalEmbeddingEncoder();
        }
        try (DirectoryStream<Path> files = Files.newDirectoryStream(Path.of(folder), "*.jar")) {
            List<URL> jars = new ArrayList<>();
            for (Path jar : files) {
                jars.add(jar.toUri().toURL());
            }
            // It stays open, because Java cannot unload the native library of a model.
            ClassLoader loader = new URLClassLoader(jars.toArray(URL[]::new), Encoder.class.getClassLoader()) {
                @Override
                public Enumeration<URL> getResources(String name) throws IOException {
                    // Only the services of these jars count.
                    return findResources(name);
                }
            };
            return ServiceLoader.load(Encoder.class, loader)
                    .findFirst()
                    .orElseThrow(() -> new IOException("no jar in this folder has an encoder"));
        } catch (IOException | ServiceConfigurationError | LinkageError e) {
            LoggerFactory.getLogger(EmbeddingEncoderLoader.class)
                    .error(
                            "the model in {} cannot be loaded; the built-in encoder is used until a restart",
                            folder,
                            e);
            return new LexicalEmbeddingEncoder();
        }
    }
}
