package io.holdfast.common;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.EOFException;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.AccessDeniedException;
import java.nio.file.DirectoryNotEmptyException;
import java.nio.file.FileSystemException;
import java.nio.file.NoSuchFileException;
import java.util.concurrent.TimeoutException;
import org.junit.jupiter.api.Test;

class ErrorTextTest {
    @Test
    void addsTheReasonToABareFileName() {
        assertThat(ErrorText.of(new NoSuchFileException("/a"))).isEqualTo("/a: no such file or directory");
        assertThat(ErrorText.of(new DirectoryNotEmptyException("/a"))).isEqualTo("/a: directory not empty");
        assertThat(ErrorText.of(new FileSystemException("/a", null, "Read-only")))
                .isEqualTo("/a: Read-only");
    }

    @Test
    void namesNoJavaClass() {
        assertThat(ErrorText.of(new UncheckedIOException(new AccessDeniedException("/a"))))
                .isEqualTo("/a: permission denied");
        assertThat(ErrorText.of(new TimeoutException())).isEqualTo("timeout error");
        assertThat(ErrorText.of(new NullPointerException())).isEqualTo("internal error");
    }

    @Test
    void dropsNettysSystemCall() {
        assertThat(ErrorText.of(new IOException("recvAddress(..) failed with error(-104): Connection reset")))
                .isEqualTo("Connection reset");
    }

    @Test
    void keepsOtherMessages() {
        assertThat(ErrorText.of(new IOException("Cannot read IOException.java", new EOFException())))
                .isEqualTo("Cannot read IOException.java");
    }
}
