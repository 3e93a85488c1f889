package io.holdfast.common;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class MariaDbUrlsTest {
    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
                    localhost:3306/holdfast | ?sslMode=disable
                    [::1]/holdfast?connectTimeout=5 | &sslMode=disable
                    127.0.0.1/holdfast?sslMode=verify-full | ''
                    localhost.example.org/holdfast | ''
                    127.0.0.1,db2/holdfast | ''
                    """)
    void onlyLoopbackGoesWithoutTls(String address, String added) {
        String url = "jdbc:mariadb://" + address;
        assertThat(MariaDbUrls.withoutTlsOnLoopback(url)).isEqualTo(url + added);
    }
}
