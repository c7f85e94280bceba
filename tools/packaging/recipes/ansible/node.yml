# Brings one node to the wanted package and settings, and waits until it is ready. playbook.yml includes it.
- name: Copy the package
  ansible.builtin.copy:
    src: "{{ belfry_package }}"
    dest: /var/cache/belfry.deb
    mode: "0644"

# An upgrade restarts the node. It comes first, since new settings may need the new release.
- name: Install the package
  ansible.builtin.apt:
    deb: /var/cache/belfry.deb

- name: Store the cluster secret
  ansible.builtin.copy:
    content: "{{ belfry_secret }}"
    dest: /etc/belfry/cluster.key
    force: false # a rotation is not undone
    owner: root
    group: belfry
    mode: "0640"
  no_log: true

- name: Write the settings
  ansible.builtin.blockinfile:
    path: /etc/belfry/belfry.conf
    validate: belfry serve --config %s --print-config
    block: |
      {% for name, value in (required | combine(belfry_kept_settings, belfry_settings | default({}))).items() %}
      {{ name }} = {{ value }}
      {% endfor %}
      {% if belfry_zone is defined %}
      zone = {{ belfry_zone }}
      {% endif %}
  vars:
    required:
      listen: 0.0.0.0:8080
      peer-listen: 0.0.0.0:9080
      advertise: "{{ inventory_hostname }}:9080"
      join: "{{ groups.belfry | map('regex_replace', '$', ':9080') | join(',') }}"
      secret-file: /etc/belfry/cluster.key
  register: settings

- name: Start the node
  ansible.builtin.systemd:
    name: belfry
    enabled: true
    state: "{{ 'restarted' if settings.changed else 'started' }}"

- name: Wait until the node is ready
  ansible.builtin.command: belfry status --data /var/lib/belfry
  register: status
  until: status.rc == 0
  retries: 150
  delay: 2
  changed_when: false
