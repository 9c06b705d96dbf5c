"""The scenarios of the suite. run.sh starts this inside the sandbox: scenarios.py CHECKOUT WORK LOGS SCENARIO..."""
import glob
import json
import os
import sys
import threading
import traceback

from cluster import (WAIT, WORK, actuator, api, await_ready, await_voters, call, has_meter, install, leader, log, lose_volumes, pods,
                     processes, record, resume_workflows, say, sh, until, upgrade, volume)
from orders import Orders


def scenario_install():
    """A wrong image tag and its correction, pod settings, a lost volume, and new addresses for all nodes."""
    api("serviceaccounts", {"metadata": {"name": "shop"}})
    init = {"name": "init", "image": "localhost/shop:1", "command": ["echo", "the init container ran"],
            "securityContext": {"allowPrivilegeEscalation": False, "capabilities": {"drop": ["ALL"]}}}
    install("image.tag=typo,workers.imageTag=1,nodes.serviceAccountName=shop,nodes.podAnnotations.team=orders"
            f" --set-json 'nodes.initContainers={json.dumps([init])}'", wait="")
    until("no node can start", lambda: [pod.state for pod in pods("node").values()] == ["ErrImageNeverPull"] * 3)
    [worker] = pods("worker")
    until("the worker has started", lambda: actuator(worker, "health/liveness")[0] == 200)
    assert actuator(worker, "health/readiness")[0] == 503, "the worker is ready without any node"

    upgrade("image.tag=1")
    await_ready(3, "1")
    pod = api("pods/shop-0")
    assert (pod["spec"]["serviceAccountName"], pod["metadata"]["annotations"]["team"]) == ("shop", "orders")
    assert "the init container ran" in log("shop-0")

    orders = Orders()
    with orders.during("the leader loses its volume"):
        lose_volumes(leader())
        await_ready(3, "1")
        await_voters(3)

    # Without DNS, the worker can never learn a new pod address, however long the test waits.
    with orders.during("a node moves while the worker cannot resolve pod names"):
        sh(f"iptables -I INPUT -s {pods()[worker].ip} -p udp --dport 53 -m string --algo bm --string shop-nodes -j REJECT")
        sh("kubectl delete pod shop-1")
        await_ready(3, "1")
        until("shop-1 owns workflows", lambda: has_meter("shop-1", r"raftoral_owners_share\S* 0\.[1-9]"))
        for i in range(20):
            orders.place(f"moved-{i}")


def scenario_upgrade():
    """A compatible upgrade, an incompatible one that stops at the first node, and its rollback."""
    install("image.tag=1")
    orders = Orders()
    with orders.during("compatible upgrade"):
        upgrade("image.tag=2")
        await_ready(3, "2")
    hold(orders)

    with orders.during("incompatible upgrade and rollback"):
        untouched = {process for process in processes() if process[0] in ("shop-0", "shop-1")}
        upgrade("image.tag=3,workers.imageTag=2", wait="")
        until("the replay check has failed", lambda: has_meter("shop-2", "raftoral_replay_regressions.* [1-9]"))
        assert actuator("shop-2", "health/readiness")[0] == 503
        sh("helm rollback shop " + WAIT)
        await_ready(3, "2")
        assert untouched <= processes(), "the rollout went beyond the first node"
    assert orders.status("hold") == (200, "PAID")

    before = processes()
    upgrade("image.tag=typo", wait="--timeout 10s", succeeds=False)
    assert processes() == before, "a wrong image tag replaced a pod"


def scenario_scale():
    """3, 5, 3 and 5 nodes with helm upgrade, a shrink that must be rejected, and a rollback to 3."""
    install("image.tag=1")
    orders = Orders()
    initial = processes()
    for count in 5, 3, 5:
        with orders.during(f"scaling to {count}"):
            upgrade(f"nodes.count={count}")
            await_ready(count, "1")
            await_voters(count)
        assert os.path.exists(volume("data-shop-4") + "/identity")

    rules = [f"FORWARD {side} {pods()['shop-1'].ip} -p tcp -m multiport --ports 7101 -j DROP" for side in ("-s", "-d")]
    sh(" && ".join("iptables -I " + rule for rule in rules))
    before = processes()
    upgrade("nodes.count=3", succeeds=False)
    assert "cannot shrink" in (output := sh("kubectl logs job/shop-members")), output
    assert processes() == before
    sh(" && ".join("iptables -D " + rule for rule in rules))
    await_voters(5)

    with orders.during("rollback to 3"):
        sh("helm rollback shop 1 " + WAIT)
        await_ready(3, "1")
        await_voters(3)
    assert initial == processes(), "scaling restarted a pod"


def scenario_restore():
    """Two lost volumes create no empty cluster, and a scheduled backup brings the orders back."""
    orders, backup = install_and_back_up(3)
    assert api("configmaps/shop-cluster")["data"]["bootstrap"] == "all"
    lose_volumes("shop-1", "shop-2", restart=("shop-0",))
    for name in "shop-1", "shop-2":
        until(name + " waits", lambda: "has no data yet" in log(name))
    assert not any(pod.ready for pod in pods("node").values()), "a cluster without the orders is ready"

    before = processes()
    upgrade("restore.from=typo.backup", succeeds=False)
    assert backup in (output := sh("kubectl logs job/shop-restore")), output
    assert processes() == before, "a wrong file name stopped a pod"

    upgrade("restore.from=" + backup)
    assert_restored(orders, 3)
    assert os.path.exists(volume("data-shop-0") + "/retired/1/identity"), "the surviving data is gone"
    with orders.during("a lost volume while restore.from is still set"):
        lose_volumes("shop-1")
        await_ready(3, "2")
        await_voters(3)
        assert "has restored" not in log("shop-1")


def scenario_reinstall():
    """Losing every volume creates no empty cluster, and a new release starts from a backup, once."""
    orders, backup = install_and_back_up(1, ",workers.enabled=false")
    upgrade("backup.schedule=@yearly")
    lose_volumes("shop-0")
    until("shop-0 does not bootstrap", lambda: "has no data, and joins" in log("shop-0"))
    assert not pods()["shop-0"].ready
    uninstall()

    install("image.tag=2,nodes.count=1,workers.enabled=false,backup.claimName=backups,restore.from=" + backup)
    orders.connect()
    assert_restored(orders, 1)
    orders.place("after-the-restore")
    upgrade("nodes.podAnnotations.restart=now")
    await_ready(1, "2")
    orders.audit()


def hold(orders):
    """Leaves the run "hold" open. Needs build 2."""
    def paid():
        call(orders.service, 80, "PUT", "/orders/hold?cents=1", 1)
        return orders.status("hold") == (200, "PAID")

    until("a run is open", paid)


def install_and_back_up(count, settings=""):
    api("persistentvolumeclaims", {
        "metadata": {"name": "backups"}, "spec": {"accessModes": ["ReadWriteMany"], "resources": {"requests": {"storage": "1Gi"}}}})
    install(f"image.tag=2,nodes.count={count},backup.claimName=backups,backup.schedule=@yearly" + settings)
    orders = Orders()
    for i in range(10):
        orders.place(f"saved-{i}")
    hold(orders)
    # A helm upgrade would also end the bootstrap mode, which the scenarios want to test.
    reschedule = """kubectl patch cronjob shop-backup --field-manager helm -p '{"spec":{"schedule":"%s"}}'"""
    sh(reschedule % "* * * * *")
    files = until("a scheduled backup exists", lambda: glob.glob(volume("backups") + "/*.backup"))
    sh(reschedule % "@yearly")
    until("its job has succeeded", lambda: "Succeeded" in [pod.state for pod in pods("backup").values()])
    orders.place("unsaved")
    del orders.receipts["unsaved"]
    return orders, os.path.basename(files[0])


def assert_restored(orders, count):
    await_ready(count, "2")
    resume_workflows()
    orders.audit()
    assert orders.status("hold") == (200, "PAID")
    assert (found := orders.status("unsaved"))[0] == 404, found
    say(f"== restored {len(orders.receipts)} orders and an open run")


def uninstall(claims="-l app.kubernetes.io/instance=shop"):
    sh(f"helm uninstall shop && kubectl delete jobs --all && kubectl delete pods --all --grace-period=1 && kubectl delete pvc {claims}")


def main():
    threading.Thread(target=record, daemon=True).start()
    sh(f"cd {WORK}; kubectl create secret generic shop-tls --from-file=certs/ca.pem"
       " $(for file in certs/{shop-?,client,operator}.{pem,key}; do echo --from-file=$file; done)")
    for index, name in enumerate(sys.argv[4:]):
        if index:
            uninstall("--all")
        globals()["scenario_" + name]()
        say("PASSED:", name)


try:
    main()
except Exception:
    traceback.print_exc()
    print(sh("kubectl get pods,pvc; kubectl get events --sort-by=.lastTimestamp | tail -n 15", None))
    os._exit(1)  # Does not wait for the orders in flight.
