package io.holdfast.agent.database;

import static org.assertj.core.api.Assertions.assertThat;

import io.holdfast.agent.database.ServerIdentity.Likeness;
import java.util.Optional;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class ServerIdentityTest {
    /** A note is: system, timeline, machine, start, address. */
    @ParameterizedTest(name = "{0}")
    @CsvSource(delimiter = '|', textBlock = """
                    one running server                     | 7,1,,100,a  | 7,1,,100,a     | SAME
                    the same, under another name           | 7,1,,100,a  | 7,1,,100,b     | SAME
                    the same, through a local proxy        | 7,1,,100,   | 7,1,,100,      | SAME
                    restarted                              | 7,1,,100,a  | 7,1,,200,b     | UNKNOWN
                    the original's own server, restarted   | 7,1,,100,   | 7,1,,200,a     | UNKNOWN
                    the same on the way home               | 7,1,,100,a  | 7,1,,200,      | UNKNOWN
                    failed over behind one name            | 7,1,,100,a  | 7,2,,200,a     | UNKNOWN
                    rebuilt by a restore, behind one name  | 7,1,,100,a  | 7,1002,,200,a  | OTHER
                    the way home from that                 | 7,1002,,9,a | 7,1,,200,a     | OTHER
                    rebuilt by hand on another host        | 7,1,,100,a  | 7,2,,200,b     | OTHER
                    another cluster behind one name        | 7,1,,100,a  | 8,1,,200,a     | OTHER
                    a clone on the stand-in itself         | 7,1,,100,   | 7,1,,200,      | OTHER
                    an old dump and a remote server        | none        | 7,1,,200,a     | UNKNOWN
                    an old dump and a local server         | none        | 7,1,,200,      | OTHER
                    a remote server that hides its system  | 7,1,,100,a  | ,0,,200,b      | UNKNOWN
                    one running MariaDB                    | ,0,m,100,a  | ,0,m,100,b     | SAME
                    MariaDB restarted                      | ,0,m,100,a  | ,0,m,200,b     | UNKNOWN
                    another MariaDB behind one name        | ,0,m,100,a  | ,0,n,200,a     | UNKNOWN
                    another MariaDB, started with it       | ,0,m,100,a  | ,0,n,100,b     | OTHER
                    """)
    void aTargetIsToldFromTheDumpedServer(String situation, String dumped, String target, Likeness expected) {
        assertThat(ServerIdentity.parse(Optional.of(dumped)).likeness(ServerIdentity.parse(Optional.of(target))))
                .as(situation)
                .isEqualTo(expected);
    }
}
