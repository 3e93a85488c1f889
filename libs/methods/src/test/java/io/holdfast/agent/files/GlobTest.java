package io.holdfast.agent.files;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.regex.PatternSyntaxException;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Each row is what {@code git check-ignore} of git 2.39 says. */
class GlobTest {
    @ParameterizedTest
    @CsvSource({
        "*.tmp,a.tmp,true",
        "*.tmp,a/b.tmp,false",
        "a?c,abc,true",
        "a?c,a/c,false",
        "**/build,build,true",
        "**/build,x/y/build,true",
        "**/build,xbuild,false",
        "build/**,build/x/y,true",
        "build/**,build,false",
        "**/build/**,build/x,true",
        "**/build/**,a/build/x,true",
        "a/**/b,a/b,true",
        "a/**/b,a/x/y/b,true",
        "a/**/b,ab,false",
        "a**b,axxb,true",
        "a**b,ax/xb,false",
        "[a-c]x,bx,true",
        "[a-c]x,dx,false",
        "[!a-c]x,dx,true",
        "[^a-c]x,dx,true",
        "[^a-c]x,ax,false",
        "a[^b]c,a/c,false",
        "[]a]x,]x,true",
        "[^]]x,]x,false",
        "[^]]x,ax,true",
        "[a-]x,-x,true",
        "[[:digit:]]x,7x,true",
        "[[:alpha:]_]x,7x,false",
        "[[:alpha:]_]x,_x,true",
        "a\\*b,a*b,true",
        "a\\*b,axb,false",
        "a{1}.txt,a{1}.txt,true",
        "a{1}.txt,a1.txt,false",
        "'*.{tmp,log}',a.tmp,false",
        "a+b.(c),a+b.(c),true",
        "*,.hidden,true",
        "ä?,äö,true"
    })
    void matchesAsGitDoes(String glob, String path, boolean matches) {
        assertThat(Glob.compile(glob).matcher(path).matches()).isEqualTo(matches);
    }

    @Test
    void aNameMayHaveANewline() {
        assertThat(Glob.compile("a*").matcher("a\nb").matches()).isTrue();
    }

    @ParameterizedTest
    @ValueSource(strings = {"[a", "a\\", "[[:foo:]]", "[z-a]", "[]", "[!]"})
    void whatWouldNeverMatchIsRefused(String glob) {
        assertThatThrownBy(() -> Glob.compile(glob)).isInstanceOf(PatternSyntaxException.class);
    }
}
