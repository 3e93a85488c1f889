# shellcheck shell=sh disable=SC2154 # $home is the caller's
# launch KIND CLASS ARGUMENT...: becomes the JVM of an installed program, with the options and the AOT cache of its kind.
# $more names a jar that goes behind all others.
more=
launch() {
    kind=$1
    shift
    # A cache fits one order of the jars, wherever they lie.
    classpath=
    while read -r jar; do classpath=${classpath:+$classpath:}$home/lib/$jar; done <"$home/lib/classpath"
    cache=$home/lib/$kind.aot
    [ -f "$cache" ] || cache=
    # A service has no locale, and Java then knows no file name beyond ASCII.
    case ${LC_ALL:-${LC_CTYPE:-${LANG:-C}}} in C | POSIX)
        export LC_ALL=C.UTF-8
        # RHEL 7 has no C.UTF-8.
        if [ ! -d /usr/lib/locale/C.utf8 ] && locale -a 2>/dev/null | grep -qx en_US.utf8; then LC_ALL=en_US.UTF-8; fi
        ;;
    esac
    # Java tells a full disk from a bad sector only by the C library's message. Unlike LC_MESSAGES, this overrides LC_ALL.
    export LANGUAGE=C
    # Beyond what the options are written for, an agent's heap and a server's threads follow the cores. See AgentConfig.
    scaled=
    case $kind in agent | server)
        cores=$(nproc 2>/dev/null || echo 1)
        if [ "$kind" = agent ] && [ "$cores" -gt 4 ]; then
            [ "$cores" -le 16 ] || cores=16
            scaled="-XX:ErgoHeapSizeLimit=$((64 * cores))m -XX:MaxNewSize=$((9 * cores))m"
        elif [ "$cores" -gt 16 ]; then
            scaled=-Djdk.virtualThreadScheduler.parallelism=$cores
        fi
        ;;
    esac
    set -f
    # No machine code in a cache: it would be that of the processor that made the package.
    # Native libraries lie unpacked: /tmp may be noexec.
    # shellcheck disable=SC2086 # several options in one variable
    exec "$home/runtime/bin/java" -Xlog:disable "@$home/lib/$kind.options" "@$home/lib/build.options" "-Dholdfast.home=$home" \
        -XX:+UnlockDiagnosticVMOptions -XX:-AOTAdapterCaching ${cache:+"-XX:AOTCache=$cache"} \
        "-Djava.library.path=$home/lib/native" "-Dorg.sqlite.lib.path=$home/lib/native" \
        $scaled ${HOLDFAST_JAVA_OPTS:-} -cp "$classpath${more:+:$more}" "$@"
}
