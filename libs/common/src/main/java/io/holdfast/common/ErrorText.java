package io.holdfast.common;

import io.holdfast.standard.Letters;
import java.io.EOFException;
import java.net.UnknownHostException;
import java.nio.file.AccessDeniedException;
import java.nio.file.FileSystemException;
import java.nio.file.NoSuchFileException;
import java.util.regex.Pattern;

/** Turns an exception into a message for users, without Java class names or Netty's system calls. */
public final class ErrorText {
    private static final Pattern NETTY_SYSCALL_PATTERN =
            Pattern.compile("\\b\\w+\\(\\.\\.\\) failed(?: with error\\(-?\\d+\\))?: ");

    private ErrorText() {}

    /** The reason, with the file or host where the exception names one. Never empty. */
    public static String of(Throwable thrown) {
        String message = thrown.getMessage();
        Throwable cause = thrown.getCause();
        if (cause != null && (message == null || message.equals(cause.toString()))) {
            return of(cause);
        }
        if (message == null || message.isBlank()) {
            return describeType(thrown);
        }
        boolean onlyAName = thrown instanceof FileSystemException file
                ? file.getReason() == null
                : thrown instanceof UnknownHostException && !message.contains(" ");
        return onlyAName
                ? message + ": " + describeType(thrown)
                : NETTY_SYSCALL_PATTERN.matcher(message).replaceAll("");
    }

    private static String describeType(Throwable thrown) {
        return switch (thrown) {
            case NoSuchFileException _ -> "no such file or directory";
            case AccessDeniedException _ -> "permission denied";
            case EOFException _ -> "unexpected end of data";
            case RuntimeException _ -> "internal error";
            default ->
                thrown.getClass()
                        .getSimpleName()
                        .replaceAll("(?<=.)(?=[A-Z][a-z])", " ")
                        .replace(" Exception", thrown instanceof FileSystemException ? "" : " error")
                        .transform(Letters::lower);
        };
    }
}
