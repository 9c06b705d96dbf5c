"""Operates the release "shop" in the sandbox's Kubernetes."""
import collections
import glob
import http.client
import json
import os
import re
import socket
import ssl
import subprocess
import sys
import time
import urllib.request

if {name for _, name in socket.if_nameindex()} != {"lo", "node0", "cni0"}:
    sys.exit("start this with run.sh")

ROOT, WORK, LOGS = sys.argv[1:4]
CHART = ROOT + "/examples/services/shop/chart"
PATIENCE = 240  # In seconds. It only guards against hanging.
WAIT = f"--wait --timeout {2 * PATIENCE}s"

_began = time.time()
_config = json.load(open(os.environ["KUBECONFIG"]))
_server = _config["clusters"][0]["cluster"]
_tls = ssl.create_default_context(cafile=_server["certificate-authority"])
Pod = collections.namedtuple("Pod", "uid role ip ready tag restarts state")


def say(*words):
    print(f"[{time.strftime('%T')} +{time.time() - _began:3.0f}]", *words)


def sh(command, succeeds=True):
    """Returns the output, and checks the exit status unless succeeds is None."""
    say("$", command.replace(ROOT + "/", "")[:200])
    done = subprocess.run(["bash", "-c", command], stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True)
    assert succeeds in (None, done.returncode == 0), f"{command} exited with {done.returncode}:\n{done.stdout}"
    return done.stdout


def until(what, condition):
    start = time.time()
    while not (result := condition()):
        assert time.time() - start < PATIENCE, "timed out: " + what
        time.sleep(1)
    say(what, f"after {time.time() - start:.0f} s")
    return result


def api(path, body=None):
    headers = {"Authorization": "Bearer " + _config["users"][0]["user"]["token"], "Content-Type": "application/json"}
    url = _server["server"] + "/api/v1/namespaces/default/" + path
    request = urllib.request.Request(url, body and json.dumps(body).encode(), headers)
    return json.load(urllib.request.urlopen(request, context=_tls, timeout=60))


def pods(*roles):
    found = {}
    for pod in api("pods")["items"]:
        metadata, status = pod["metadata"], pod["status"]
        role = metadata["labels"]["app.kubernetes.io/component"]
        container = (status.get("containerStatuses") or [{}])[0]
        ending = "deletionTimestamp" in metadata
        state = "Terminating" if ending else container.get("state", {}).get("waiting", {}).get("reason", status["phase"])
        if not roles or role in roles:
            found[metadata["name"]] = Pod(
                metadata["uid"], role, status.get("podIP"), container.get("ready", False) and not ending,
                pod["spec"]["containers"][0]["image"].split(":")[-1], container.get("restartCount", 0), state)
    return found


def processes():
    """Identifies the processes of the nodes and workers."""
    return {(name, pod.uid, pod.restarts) for name, pod in pods("node", "worker").items()}


def call(host, port, method, path, timeout=40):
    """Returns the status and the body. The status is 0 without a response."""
    if not host:
        return 0, "no address"
    connection = http.client.HTTPConnection(host, port, timeout=timeout)
    try:
        connection.request(method, path)
        response = connection.getresponse()
        return response.status, response.read().decode()
    except (OSError, http.client.HTTPException) as e:
        return 0, type(e).__name__
    finally:
        connection.close()


def actuator(name, path):
    pod = pods().get(name)
    return call(pod and pod.ip, 8081, "GET", "/actuator/" + path, 10)


def has_meter(name, pattern):
    return re.search("^" + pattern, actuator(name, "prometheus")[1], re.M)


def leader():
    return until("a leader", lambda: [n for n in pods("node") if has_meter(n, 'raftoral_raft_role.*role="leader".* 1')])[0]


def log(name):
    """Returns what all containers of the current pod with this name have logged."""
    pod = pods().get(name)
    return "".join(open(path).read() for path in sorted(glob.glob(f"{LOGS}/pods/*_{pod.uid}-*"))) if pod else ""


def install(settings, wait=WAIT):
    sh(f"helm install shop {CHART} --set {settings} {wait} -f {os.path.dirname(__file__)}/values.yaml")


def upgrade(settings, wait=WAIT, succeeds=True):
    return sh(f"helm upgrade shop {CHART} --reuse-values --set {settings} {wait}", succeeds)


def await_ready(count, tag):
    def ready():
        now = pods("node", "worker").values()
        return sum(pod.role == "node" for pod in now) == count and all(pod.ready and pod.tag == tag for pod in now)

    until(f"{count} nodes of build {tag} are ready", ready)


def resume_workflows():
    """Ends the hold of a restored cluster, which the workers' certificate must not be able to do."""
    resume = (f"RAFTORAL_NO_BUILD=1 {ROOT}/raftoral recovery resume --all --allow-overdue"
              f" --peers {pods()['shop-0'].ip}:7101 --tls {WORK}/certs")
    assert "not authorized" in (output := sh(resume, False)), output
    sh(resume + " --tls-name operator")


def await_voters(count):
    def voters():
        output = sh(f"RAFTORAL_NO_BUILD=1 {ROOT}/raftoral cluster status --json --peers {pods()['shop-0'].ip}:7101 --tls {WORK}/certs", None)
        status = re.search(r"^\{.*", output, re.M)
        return status and {node["node"]: node.get("role") in ("leader", "follower") for node in json.loads(status[0])["nodes"]}

    until(f"the members are {count} voters", lambda: voters() == {f"shop-{i}": True for i in range(count)})


def lose_volumes(*names, restart=()):
    sh("kubectl delete pvc --wait=false " + " ".join("data-" + name for name in names))
    sh("kubectl delete pod " + " ".join(names + restart))


def volume(claim):
    """Returns the directory behind a volume claim."""
    return "volumes/" + api("persistentvolumeclaims/" + claim)["spec"].get("volumeName", "unbound")


def record():
    """Keeps the logs of deleted pods, and a timeline of the pods. Runs forever."""
    os.mkdir(LOGS + "/pods")
    last = {}
    with open(LOGS + "/timeline", "w", buffering=1) as timeline:
        while True:
            for path in glob.glob(LOGS + "/var/pods/*/*/*.log"):
                try:
                    os.link(path, LOGS + "/pods/" + "-".join(path.split("/")[-3:]))
                except (FileExistsError, FileNotFoundError):
                    pass
            now = pods()
            for name, pod in now.items():
                if last.get(name) != pod:
                    print(time.strftime("%T"), name, pod.uid[:8], *pod[2:], file=timeline)
            last = now
            time.sleep(1)
