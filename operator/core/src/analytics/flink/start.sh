#!/bin/bash
# Starts a process of Apache Flink: start.sh jobmanager|taskmanager ARGUMENT...
# It does what the scripts in Flink's own image do, and works in images without them too.
set -euo pipefail
home=${FLINK_HOME:-/opt/flink} files=/etc/leat/flink work=/work
java=${JAVA_HOME:+$JAVA_HOME/bin/}
role=$1
shift

mkdir -p $work/conf $work/tmp $work/plugins
cat $files/log4j.properties >$work/conf/log4j.properties
cat $files/config.yaml >$work/conf/config.yaml
# add KEY VALUE: adds a setting, unless the value is empty or the user has set the key.
add() {
    local value=${2//$'\n'/}
    [[ -z $value || $(<$files/config.yaml) == *\"$1\":* ]] || echo "$1: '${value//\'/\'\'}'" >>$work/conf/config.yaml
}
if [ -n "${S3_ACCESS_KEY_ID:-}" ]; then
    add s3.access-key "$S3_ACCESS_KEY_ID"
    add s3.secret-key "$S3_SECRET_ACCESS_KEY"
    add s3.session.token "${S3_SESSION_TOKEN:-}"
elif [[ $(<$files/config.yaml) != *.aws.credentials.provider\":* ]]; then
    # By default, the plugin would send AWS_ACCESS_KEY_ID, which is the key for Leat. The provider for a web identity fails
    # all requests if the pod has none.
    s3a=org.apache.hadoop.fs.s3a
    identity=$s3a.auth.IAMInstanceCredentialsProvider
    [ -z "${AWS_WEB_IDENTITY_TOKEN_FILE:-}" ] || identity=com.amazonaws.auth.WebIdentityTokenCredentialsProvider
    add s3.aws.credentials.provider $s3a.TemporaryAWSCredentialsProvider,$s3a.SimpleAWSCredentialsProvider,$identity
fi

# Flink's image has the plugin for S3 beside the others, which are in use.
for plugin in "$home"/plugins/*; do
    ln -sfn "$plugin" $work/plugins/
done
if [ ! -e $work/plugins/s3-fs-hadoop ]; then
    mkdir $work/plugins/s3-fs-hadoop
    ln -s "$home"/opt/flink-s3-fs-hadoop-*.jar $work/plugins/s3-fs-hadoop/
fi

if [ -n "${PYTHON_PROGRAM:-}" ]; then
    if ! python3 -c 'import pyflink'; then
        echo "The image has no PyFlink. Leat's manual shows how to build one that has it." >&2
        exit 1
    fi
    python3 -m zipfile -e "$PYTHON_PROGRAM" $work/app/code
fi

export FLINK_CONF_DIR=$work/conf FLINK_PLUGINS_DIR=$work/plugins FLINK_LIB_DIR=$home/lib FLINK_OPT_DIR=$home/opt
path=$work/conf
# Python's tables find connectors only here, and in the same place of all pods.
for jar in $work/lib/*.jar ${PYTHON_JARFILE:+"$work/app/code/$PYTHON_JARFILE"} "$home"/lib/*.jar; do
    path+=:$jar
done

# Java does not know the certificate of Leat's endpoint, nor that for AWS's host names.
"${java}java" -XX:TieredStopAtLevel=1 -cp $work/lib/leat-flink.jar dev.leat.flink.KeyStores $work/conf \
    $files/tls.crt $files/tls.key $files/ca.crt $work/names/ca.crt
options=("-Djavax.net.ssl.trustStore=$work/conf/trust" -Djavax.net.ssl.trustStorePassword=changeit)
# For boto3 in Python's programs. The bundle replaces the system's.
if [ -s $files/ca.crt ] && [ -z "${AWS_CA_BUNDLE:-}" ]; then
    export AWS_CA_BUNDLE=$work/conf/bundle.crt
    cat /etc/ssl/certs/ca-certificates.crt $files/ca.crt >$AWS_CA_BUNDLE || true
fi
for package in lang lang.invoke lang.reflect math net io nio text time util util.concurrent util.concurrent.atomic \
    util.concurrent.locks; do
    options+=("--add-opens=java.base/java.$package=ALL-UNNAMED")
done
options+=(--add-opens=java.base/sun.nio.ch=ALL-UNNAMED --add-exports=java.base/sun.net.util=ALL-UNNAMED)

case $role in
jobmanager)
    class=org.apache.flink.container.entrypoint.StandaloneApplicationClusterEntryPoint
    sizes=GET_JM_RESOURCE_PARAMS
    # With high availability, the leader publishes its own address. Otherwise, all pods use the name of the Service.
    address=()
    [[ $(<$files/config.yaml) == *\"jobmanager.rpc.address\":* ]] || address=(-D "jobmanager.rpc.address=$POD_IP")
    # The newest state of the last run, which the container before this one has found.
    if [ -s $work/state ]; then
        set -- --fromSavepoint "$(cat $work/state)" "$@"
    fi
    ;;
taskmanager)
    class=org.apache.flink.runtime.taskexecutor.TaskManagerRunner
    sizes=GET_TM_RESOURCE_PARAMS
    address=(-D "taskmanager.host=$POD_IP" -D "taskmanager.resource-id=$POD_NAME")
    ;;
esac
# Flink computes the sizes of the process's kinds of memory: options of the JVM, then settings of its own.
prefix=BASH_JAVA_UTILS_EXEC_RESULT:
memory=()
while read -r line; do
    [[ $line != $prefix* ]] || memory+=("${line#"$prefix"}")
done < <("${java}java" -XX:TieredStopAtLevel=1 -cp "$home/bin/bash-java-utils.jar:$path" \
    org.apache.flink.runtime.util.bash.BashJavaUtils $sizes --configDir $work/conf)
if [ ${#memory[@]} = 0 ]; then
    echo "Flink cannot divide the memory of the process; the reason is above." >&2
    exit 1
fi

# With the allocator of glibc, the memory of RocksDB grows until the pod is killed (FLINK-19125).
jemalloc=/usr/lib/$HOSTTYPE-linux-gnu/libjemalloc.so.2
if [ -e "$jemalloc" ] && [ "${DISABLE_JEMALLOC:-false}" = false ]; then
    export LD_PRELOAD=${LD_PRELOAD:+$LD_PRELOAD:}$jemalloc
fi

# shellcheck disable=SC2086  # Several words each.
exec "${java}java" ${memory[0]} "${options[@]}" ${FLINK_JAVA_OPTIONS:-} \
    "-Dlog4j.configurationFile=file:$work/conf/log4j.properties" -cp "$path" \
    $class --configDir $work/conf ${memory[1]:-} "${address[@]}" "$@"
