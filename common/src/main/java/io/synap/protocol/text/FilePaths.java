package io.synap.protocol.text;

import java.io.IOException;
import java.nio.file.AccessDeniedException;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.FileSystemException;
import java.nio.file.NoSuchFileException;
import java.nio.file.NotDirectoryException;
import java.nio.file.Path;

/** Parses paths and describes file errors. Stateless. */
public final class FilePaths {
    private FilePaths() {}

    /**
     * The path; {@code ~} at its start becomes the home folder, because a shell replaces it only at the start of a
     * word.
     *
     * @throws java.nio.file.InvalidPathException if the text is not a path
     */
    public static Path of(String text) {
        if (!text.equals("~") && !text.startsWith("~/")) {
            return Path.of(text);
        }
        String home = System.getenv("HOME");
        return Path.of(home == null || home.isEmpty() ? System.getProperty("user.home") : home, text.substring(1));
    }

    /** Describes a file error, including the file name if it is known. */
    public static String explain(IOException failure) {
        return failure instanceof FileSystemException fileError && fileError.getFile() != null
                ? "'" + fileError.getFile() + "': " + reason(failure)
                : reason(failure);
    }

    /** Describes a file error without the file name. */
    public static String reason(IOException failure) {
        String message =
                failure instanceof FileSystemException fileError ? fileError.getReason() : failure.getMessage();
        return switch (failure) {
            case NoSuchFileException _ -> "there is no such file";
            case AccessDeniedException _ -> "permission denied";
            case NotDirectoryException _ -> "it is not a folder";
            case FileAlreadyExistsException _ -> "it already exists";
            default -> message == null ? failure.toString() : message;
        };
    }
}
